using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Node.Hints;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Assertions;

/// <summary>A node's hints of claims. Any thread.</summary>
/// <param name="Copies">Hints that other nodes have counted as copies of their writes.</param>
/// <param name="Missed">Writes that this node took and stored, and an owner missed. They only spare repair the search,
/// so nothing waits for them, and they take no room from the copies.</param>
/// <param name="Cluster">The cluster as this node sees it.</param>
internal sealed record ClaimHints(HintKeeper Copies, HintKeeper Missed, AssertionCluster Cluster) : IAsyncDisposable
{
    public long Bytes => Copies.Bytes + Missed.Bytes;

    public List<HintKeeper> All => [Copies, Missed];

    /// <summary>A leaving node accepts none, because it may already have reported that it holds nothing.</summary>
    private bool Accepts =>
        Cluster.Map is var map && !map.Topology.IsLeaving(map.Self) && !Cluster.Host.LacksRoom(map.Self);

    /// <summary>Stores hints for an unreachable member, outside all local ranges and hidden from reads.</summary>
    public Task<bool> KeepCopiesAsync(NodeId target, IReadOnlyList<Record> records) =>
        Accepts ? Copies.KeepAsync(target, Encode(records)) : Task.FromResult(false);

    public void KeepMissed(NodeId owner, IReadOnlyList<Record> records)
    {
        if (Accepts && Cluster.Host.Level >= FeatureLevel.MissedClaims)
        {
            _ = Missed.KeepAsync(owner, Encode(records));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Copies.DisposeAsync();
        await Missed.DisposeAsync();
    }

    private static List<ReadOnlyMemory<byte>> Encode(IReadOnlyList<Record> records) =>
        [.. records.Select(record => (ReadOnlyMemory<byte>)RecordCodec.Encode(record))];
}
