using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;
using Trefoil.Unit.Assertions.Store;

namespace Trefoil.Unit.Assertions.Http;

/// <summary>The service of a node that is alone, over a new store in memory.</summary>
internal static class LoneService
{
    /// <summary>The node.</summary>
    public static NodeId Self { get; } = new(1, 1);

    /// <summary>Opens it.</summary>
    /// <param name="time">The wall clock.</param>
    /// <param name="clock">Readings of the hybrid clock; null: always the same one, for records that bring their own.</param>
    /// <param name="self">Another node than <see cref="Self"/>.</param>
    /// <param name="requireSignatures">As the setting.</param>
    /// <param name="level">The feature level; null for the newest.</param>
    /// <param name="closed">Why clients cannot read; null if they can.</param>
    public static AssertionService Open(
        TimeProvider time, Func<HybridTime>? clock = null, NodeId? self = null, bool requireSignatures = false,
        Func<int>? level = null, string? closed = null)
    {
        var opened = (StoreOpenResult.Opened)AssertionStore.Open(
            new MemoryDisk(), StoreWorld.LogDirectory, new MemoryOrderedStore(), new AssertionStoreOptions());
        opened.Store.Migrate();
        var node = self ?? Self;
        var host = new FakeClaimHost(level, closed);
        clock ??= () => new HybridTime(1, 0, node);
        return new AssertionService(opened.Store, node, host, clock, time, error => throw error)
        {
            Signatures = new(requireSignatures),
        };
    }
}
