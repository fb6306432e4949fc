using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.ControlPlane;

/// <summary>What the controller knows of one member that keeps assertions.</summary>
/// <param name="Node">Node id.</param>
/// <param name="Zone">Failure domain label; empty when not set.</param>
/// <param name="IsAlive">Alive to SWIM: may be given ranges now.</param>
/// <param name="IsGone">Draining, or dead for so long that others take its place.</param>
internal sealed record RangeCandidate(NodeId Node, string Zone, bool IsAlive, bool IsGone = false);

/// <summary>Decides who keeps the ranges of assertions: a pure function of the map and the members' health.</summary>
/// <remarks>
/// <para>One small step at a time for each range, and nobody goes before somebody else has what it had: an owner is added, catches up (which it says itself), and
/// only then the one that it replaces is dropped. So a step that never ends does no harm, and a dead owner for whom there is nobody else stays.</para>
/// <para>A move that only levels brings its range into more zones, or takes it from a node that has at least two ranges more than the one that gets it. Either makes
/// the next such move less likely, so they come to an end.</para>
/// </remarks>
internal sealed class RangeController
{
    private readonly MetaRange _map;
    private readonly RangeLoads _loads;
    private readonly RangeSettings _settings;
    private readonly int _wanted;

    /// <summary>Of ranges with an owner too many: who goes. Counted as gone, or the next look would send as many again.</summary>
    private readonly SortedDictionary<ulong, NodeId> _leaving = [];

    private RangeController(MetaRange map, IReadOnlyList<RangeCandidate> members, RangeSettings settings)
    {
        (_map, _settings) = (map, settings);
        _loads = new RangeLoads(members, map.Ranges);
        _wanted = Math.Min(members.Count, settings.WantedOwners);
        foreach (var range in map.Ranges.Where(range => range.Owners.Count > _wanted))
        {
            var late = range.Owners.Where(owner => !owner.IsServing && !_loads.IsAlive(owner.Node)).Select(owner => owner.Node).FirstOrDefault();
            var goes = late.IsNone ? _loads.Surplus(NodesOf(range)) : late;
            _leaving.Add(range.Id, goes);
            _loads.Add(goes, -1);
        }
    }

    /// <summary>The owners of the first ranges, by shard; null while nobody could keep them.</summary>
    public static IReadOnlyList<IReadOnlyList<NodeId>>? First(IReadOnlyList<RangeCandidate> members, RangeSettings settings)
    {
        var living = members.Where(member => member.IsAlive).ToList();
        var controller = new RangeController(MetaRange.None, living, settings);
        return living.Count == 0 ? null : [.. Enumerable.Range(0, settings.Shards).Select(_ => controller.Fill())];
    }

    /// <summary>The ranges whose owners should change now, and to whom.</summary>
    public static IReadOnlyList<(RangeDescriptor Range, IReadOnlyList<NodeId> Owners)> Next(
        MetaRange map, IReadOnlyList<RangeCandidate> members, RangeSettings settings) =>
        Next(map, members, settings, static (_, _) => true);

    /// <summary>The same, but a range stays as it is while the owner that should go may not be dropped.</summary>
    internal static IReadOnlyList<(RangeDescriptor Range, IReadOnlyList<NodeId> Owners)> Next(
        MetaRange map, IReadOnlyList<RangeCandidate> members, RangeSettings settings,
        Func<RangeDescriptor, NodeId, bool> mayDrop)
    {
        return new RangeController(map, members, settings).Steps(mayDrop);
    }

    private List<NodeId> Fill()
    {
        var owners = new List<NodeId>();
        while (owners.Count < _wanted && _loads.Lightest(owners) is { } next)
        {
            owners.Add(next);
            _loads.Add(next, 1);
        }

        return owners;
    }

    private List<(RangeDescriptor Range, IReadOnlyList<NodeId> Owners)> Steps(
        Func<RangeDescriptor, NodeId, bool> mayDrop)
    {
        var steps = new List<(RangeDescriptor, IReadOnlyList<NodeId>)>();
        // Who has nobody left to catch up with may wait for ever: that takes nothing from others.
        var free = _settings.Moves - _map.Ranges.Count(range => IsComing(range) && IsServed(range));
        foreach (var range in _map.Ranges.OrderBy(Present)) // Those with the fewest copies first.
        {
            if (steps.Count == _settings.Moves)
            {
                break;
            }

            if (Unneeded(range) is { } goes)
            {
                if (mayDrop(range, goes))
                {
                    steps.Add((range, [.. NodesOf(range).Where(node => node != goes)]));
                }
            }
            else if (free > 0 && Newcomer(range) is { } next)
            {
                free--;
                _loads.Add(next, 1);
                steps.Add((range, [.. NodesOf(range), next]));
            }
        }

        return steps;
    }

    /// <summary>An owner who is not needed; null: all are, or nobody else could serve.</summary>
    private NodeId? Unneeded(RangeDescriptor range)
    {
        // Who keeps no assertions any more, or went while it was catching up, has nothing that anybody waits for.
        var useless = range.Owners.Where(owner => !_loads.Has(owner.Node) || (!owner.IsServing && _loads.IsGone(owner.Node))).Select(owner => owner.Node).FirstOrDefault();
        var goes = !useless.IsNone ? useless : !IsComing(range) ? _leaving.GetValueOrDefault(range.Id) : NodeId.None;
        return !goes.IsNone && range.Owners.Any(owner => owner.Node != goes && owner.IsServing && _loads.IsAlive(owner.Node))
            ? goes
            : null;
    }

    /// <summary>Who should become an owner too, for one who is missing or for a better spread; null: nobody.</summary>
    private NodeId? Newcomer(RangeDescriptor range)
    {
        // One step after the other; and without a living owner that serves there is nothing to catch up with, unless there is no owner at all.
        if (IsComing(range) || range.Owners.Count > _wanted || (range.Owners.Count > 0 && !IsServed(range)))
        {
            return null;
        }

        var owners = NodesOf(range);
        if (Present(range) < _wanted)
        {
            return _loads.Lightest(owners);
        }

        if (!owners.All(_loads.IsAlive) || _loads.Better(owners) is not { } better)
        {
            return null;
        }

        _loads.Add(better.Goes, -1);
        return better.Comes;
    }

    private int Present(RangeDescriptor range) => range.Owners.Count(owner => _loads.Has(owner.Node) && !_loads.IsGone(owner.Node));

    private bool IsServed(RangeDescriptor range) => range.Owners.Any(owner => owner.IsServing && _loads.IsAlive(owner.Node));

    private bool IsComing(RangeDescriptor range) => range.Owners.Any(owner => !owner.IsServing && _loads.IsAlive(owner.Node));

    private static NodeId[] NodesOf(RangeDescriptor range) => [.. range.Owners.Select(owner => owner.Node)];
}
