using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc.Barriers;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>The owners that one statement may read: those that have passed a read barrier since it began.</summary>
/// <param name="barriers">Finds them.</param>
/// <param name="isStrict">A shard without such an owner fails the statement. Otherwise it marks the answer.</param>
/// <param name="stop">Ends the statement.</param>
internal sealed class StatementReaders(BarrierDriver barriers, bool isStrict, CancellationToken stop)
{
    private static readonly ReadScope AllShards = new(static map => map.Ranges);

    private readonly Dictionary<int, List<NodeId>> _readers = []; // empty where the search has failed
    private ReaderSearch? _ofAllShards;
    private bool _hasTimedOut;

    /// <summary>The statement only reads, so a refusal can offer the marked answer.</summary>
    public bool MayBeStale { get; init; }

    /// <summary>A shard was read from an owner that may lack acknowledged points.</summary>
    public bool IsMarked { get; private set; }

    /// <summary>This node is a reader of every shard.</summary>
    public bool IsLocal => _ofAllShards is { IsLocal: true };

    /// <inheritdoc cref="ReaderSearch.HasSchema"/>
    public bool HasSchema => _ofAllShards is { HasSchema: true };

    private TimeSpan Wait => isStrict ? BarrierDriver.StrictWait : barriers.DefaultWait;

    /// <summary>For a node that serves all shards, whose own store then usually answers the whole statement.</summary>
    public async Task FindForAllAsync() =>
        _ofAllShards = await barriers.FindReadersAsync(AllShards, isStrict, Wait, stop).ConfigureAwait(false);

    /// <summary>Blocks until these shards have readers that have not failed, or none can be found.</summary>
    /// <exception cref="QueryFailure">The statement is strict, and a shard has none.</exception>
    public void Find(List<int> shards, IReadOnlyCollection<NodeId> failed)
    {
        if (Lacking(shards, failed) is not [var shard, ..])
        {
            return;
        }

        if (isStrict)
        {
            var refusal = IncompleteAnswer.RefusalOf(_hasTimedOut, MayBeStale);
            throw new QueryFailure($"shard {shard} is unavailable, {refusal}") { IsUnconfirmed = true };
        }

        IsMarked = true;
    }

    /// <summary>Searches as <see cref="Find"/> does, and returns the shards that have no reader.</summary>
    public List<int> Lacking(List<int> shards, IReadOnlyCollection<NodeId> failed)
    {
        if (_readers.Count == 0 && _ofAllShards is not null)
        {
            Take(_ofAllShards);
        }

        if (shards.FindAll(NeedsSearch) is [_, ..] open)
        {
            var scope = new ReadScope(map => open.ConvertAll(shard => map.Ranges[shard])) { Excluded = failed };
            Take(barriers.FindReadersAsync(scope, isStrict, Wait, stop).GetAwaiter().GetResult());
        }

        return shards.FindAll(shard => _readers[shard].Count == 0);

        bool NeedsSearch(int shard) =>
            !_readers.TryGetValue(shard, out var nodes) || (nodes.Count > 0 && nodes.TrueForAll(failed.Contains));
    }

    /// <summary>Whether a node may answer for a shard of <see cref="Find"/>. Without a reader, any owner may.</summary>
    public bool Allows(int shard, NodeId node) => _readers[shard] is [] || _readers[shard].Contains(node);

    /// <summary>The readers of a shard no longer own it.</summary>
    public void Forget(int shard) => _readers.Remove(shard);

    /// <inheritdoc cref="BarrierDriver.ShouldSkip"/>
    public bool ShouldSkip(NodeId node) => barriers.ShouldSkip(node);

    private void Take(ReaderSearch search)
    {
        _ofAllShards = null;
        _hasTimedOut = search.HasTimedOut;
        foreach (var range in search.Ranges)
        {
            _readers[range.Shard] = [.. search.ReadersOf(range)];
        }
    }
}
