using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Ordering;

/// <summary>Tells whether a write was prepared by a schema that its coordinator has since found outdated.</summary>
/// <remarks>The change may have been acknowledged before the write began, so the write is then made again.</remarks>
/// <param name="store">The coordinator's store.</param>
/// <param name="target">The policy that the write goes to.</param>
/// <param name="policy">The name that the client gave, which is empty for the default.</param>
internal sealed class SchemaFence(TimeSeriesStore store, Policy target, string policy)
{
    private readonly long _rules = store.Rules;
    private readonly ulong _lastDrop = target.Database.LastDrop;
    private readonly ulong _statedAt = target.StatedAt;
    private readonly bool _hadPosition = store.SchemaIndex > 0;

    /// <summary>The packed time of the database's latest drop.</summary>
    public ulong LastDrop => target.Database.LastDrop;

    /// <summary>Call it once the store has the highest index that the write's owners have reported.</summary>
    /// <param name="version">The write's version.</param>
    /// <param name="fencesOldDefaults">See <see cref="SchemaView.FencesOldDefaults"/>.</param>
    public bool IsOutdated(ulong version, bool fencesOldDefaults)
    {
        if (store.SchemaIndex == 0)
        {
            return false;
        }

        var lastDrop = target.Database.LastDrop;
        var isDeletedOrUntyped = lastDrop != _lastDrop && (lastDrop >= version || store.Rules != _rules);

        // Without a fence, a new default was not acknowledged before this node had it. So the write overlaps that
        // change, and stays in the policy where it is.
        var mayKeepOldDefault = fencesOldDefaults && _hadPosition && target.StatedAt == _statedAt;
        var name = mayKeepOldDefault ? target.Settings.Name : policy;
        return isDeletedOrUntyped || store.Find(target.Database.Name, name, out _) != target;
    }
}
