using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.ControlPlane.Placement;

/// <summary>Holds back a step that would give a slot its second new primary within a few seconds.</summary>
/// <remarks>
/// StackExchange.Redis follows only one redirect, and reloads its slot map at most every five seconds. A client that
/// has missed one change and meets the next on its way is redirected twice, and gets an error.
/// </remarks>
internal sealed class RecentOwners
{
    private static readonly TimeSpan Spacing = TimeSpan.FromSeconds(6);

    private TimeSpan[]? _stableFrom;

    /// <summary>From then on, no step is held back.</summary>
    public TimeSpan Until { get; private set; }

    public void Observe(TimeSpan now, Topology before, Topology topology)
    {
        for (var slot = 0; slot < HashSlot.Count && !ReferenceEquals(before.Slots, topology.Slots); slot++)
        {
            if (before.OwnerOf(slot) is { } owner && owner.Id != topology.OwnerOf(slot)?.Id)
            {
                (_stableFrom ??= new TimeSpan[HashSlot.Count])[slot] = Until = now + Spacing;
            }
        }
    }

    public bool HoldsBack(TimeSpan now, PlacementStep step) =>
        now < Until && step.Slots.Slots().Any(slot => _stableFrom![slot] > now);
}
