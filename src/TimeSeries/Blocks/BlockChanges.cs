using Trefoil.Storage.Ordered;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The writes of one flush. It puts each block into its partition, and notes where data was removed.</summary>
/// <param name="store">Nothing else writes to it meanwhile.</param>
/// <param name="retentionOf">For how many nanoseconds a policy keeps its points; 0 means for ever.</param>
internal sealed class BlockChanges(BlockStore store, Func<uint, long> retentionOf)
{
    /// <summary>A partition is rewritten once about one byte in so many has been deleted.</summary>
    public const int DeletedWorth = 32;

    /// <summary>The same for expired bytes. The rest will soon expire too, so no more is rewritten than is freed.</summary>
    public const int ExpiredWorth = 2;

    private const int LargeChangeBytes = 1024;

    private readonly Dictionary<Partition, long> _worthBytes = [];
    private readonly HashSet<Partition> _shrunk = [];
    private BlockLayout _layout = store.Layout;

    public bool HasRemoved => _worthBytes.Count > 0;

    public void Put(OrderedBatch batch, uint policy, ReadOnlySpan<byte> key, ReadOnlySpan<byte> block)
    {
        if (_layout.Find(policy, key) is not { } partition)
        {
            partition = Partition.Around(policy, BlockKeys.TimeOf(key), retentionOf(policy), _layout.Of(policy));
            _layout = _layout.With(partition);
        }

        batch.Put(partition.KeyOf(key, stackalloc byte[Partition.KeyRoom]), block);
    }

    public void Delete(OrderedBatch batch, uint policy, ReadOnlySpan<byte> key)
    {
        if (_layout.Find(policy, key) is { } partition)
        {
            batch.Delete(partition.KeyOf(key, stackalloc byte[Partition.KeyRoom]));
            _shrunk.Add(partition);
        }
    }

    /// <summary>Rows of a group were removed, and not merely merged into another. See <see cref="Garbage"/>.</summary>
    public void NoteRemoval(StoredSeries series, long startNs, long worthBytes)
    {
        Span<byte> key = stackalloc byte[BlockKeys.Size];
        BlockKeys.Write(key, series.Number, BlockKeys.Times, startNs);
        NoteRemoval(_layout.Find(series.Policy, key) ?? Partition.None, worthBytes);
    }

    /// <remarks>The keys of <see cref="Partition.None"/> enclose those of the series index.</remarks>
    public void NoteRemoval(Partition partition, long worthBytes)
    {
        _worthBytes[partition] = _worthBytes.GetValueOrDefault(partition) + worthBytes;
        _shrunk.Add(partition);
    }

    /// <summary>The batch must move all blocks between the old watermark and this one.</summary>
    public void RaiseWatermark(OrderedBatch batch, byte[] watermark)
    {
        batch.Put([BlockLayout.WatermarkKey], watermark);
        _layout = _layout with { Watermark = watermark };
    }

    /// <summary>Writes and clears a batch.</summary>
    public void Write(OrderedBatch batch)
    {
        // Sorting pays for many small changes, and takes a copy of the batch.
        if (batch.Bytes < (long)LargeChangeBytes * batch.Count)
        {
            batch.Sort();
        }

        store.Write(batch, _layout);
        batch.Clear();
    }

    /// <summary>Forgets the partitions that are empty now, and returns what a compaction could free. Call it last.</summary>
    public List<Garbage> End()
    {
        foreach (var partition in _shrunk.Where(partition => !partition.IsNone && store.TryForget(partition)))
        {
            // A partition also empties when its only groups are merged into earlier ones, which frees nothing.
            if (_worthBytes.ContainsKey(partition))
            {
                _worthBytes[partition] = Garbage.Everything;
            }
        }

        return [.. from each in _worthBytes let keys = each.Key.Keys() select new Garbage(keys.From, keys.To, each.Value)];
    }
}
