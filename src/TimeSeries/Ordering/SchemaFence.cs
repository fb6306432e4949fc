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

    /// <summary>Call it once the store has the highest index that the write's owners have reported.</summary>
    public bool IsOutdated(ulong version)
    {
        if (store.SchemaIndex == 0)
        {
            return false;
        }

        var lastDrop = target.Database.LastDrop;
        var isDeletedOrUntyped = lastDrop != _lastDrop && (lastDrop >= version || store.Rules != _rules);
        return isDeletedOrUntyped || store.Find(target.Database.Name, policy, out _) != target;
    }
}
