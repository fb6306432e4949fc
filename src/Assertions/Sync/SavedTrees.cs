using System.Buffers.Binary;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Sync;

/// <summary>Keeps the trees in the ordered store, so that a start need not walk over all claims. One owner.</summary>
/// <remarks>
/// A checkpoint has all trees at one LSN, and each later batch adds a journal entry with its changes. They count only if
/// the entries lead from the checkpoint to the store's LSN, so a batch without one voids them. Keys are t, a byte, and
/// a number as u32. Each checkpoint numbers from 0 again and overwrites older keys. After a split, the trees of the
/// former map go on counting and being saved until the new ones are complete. A start then recounts only those.
/// <code>
/// t 0 0   → LSN, the map of ranges
/// t 1 n   → the n-th tree: that of the bodiless records, then those of the map's ranges
/// t 2 n   → the LSN before, the LSN after, and for each tree that changed its number and its changes
/// </code>
/// </remarks>
/// <param name="store">Where they are kept.</param>
/// <param name="leastRecords">A store with fewer records is walked instead.</param>
internal sealed class SavedTrees(IOrderedStore store, long leastRecords)
{
    private const byte Head = 0, Tree = 1, Entry = StoreKeys.TreeJournal;
    private const int MostEntries = 1 << 16;

    private readonly ByteWriter _value = new();
    private RangeTree[] _trees = []; // of the checkpoint; none if there is none to continue
    private Dictionary<ulong, RangeTree> _treesById = [];
    private MetaRange _map = MetaRange.None;
    private bool _isOutdated;
    private ulong _checkpointLsn;
    private ulong _lsn;
    private uint _entries;

    /// <summary>The saved map and its trees by range; null if they are not of the store as it is.</summary>
    public (MetaRange Map, Dictionary<ulong, RangeTree> Trees)? Load()
    {
        var head = Get(Head, 0);
        _lsn = _checkpointLsn = head.UInt64();
        var map = RangeCodec.ReadMap(ref head);
        var trees = new List<RangeTree>();
        var isWhole = head.Ended && map.ShardCount > 0;
        while (isWhole && trees.Count <= map.Count)
        {
            var reader = Get(Tree, (uint)trees.Count);
            trees.Add(RangeTree.Read(ref reader));
            isWhole = reader.Ended;
        }

        while (isWhole && _lsn < store.AppliedLsn)
        {
            isWhole = TryApplyNextEntry(trees);
        }

        if (!isWhole || _lsn != store.AppliedLsn)
        {
            return null;
        }

        Adopt(map, IdsOf(map).Zip(trees).ToDictionary());
        return (_map, _treesById);
    }

    /// <summary>Other trees are in use from now on. They are saved once all of them are complete.</summary>
    public void Outdate() => _isOutdated = true;

    /// <summary>The tree of an outdated map that records of a subject count in; null if there is none.</summary>
    public RangeTree? FindOutdated(ReadOnlySpan<byte> subject) =>
        _isOutdated ? RangeTrees.Find(_map, _treesById, subject) : null;

    /// <summary>The saved trees do not follow the store any more.</summary>
    public void Void()
    {
        Array.ForEach(_trees, tree => tree.Unsaved = null);
        (_trees, _treesById, _map, _isOutdated) = ([], [], MetaRange.None, false);
    }

    /// <summary>Deletes the checkpoint, and what is left of earlier ones that had more trees.</summary>
    public void Delete(OrderedBatch batch)
    {
        Void();
        using var cursor = store.Scan(KeyOf(Head, 0), KeyOf(Entry, 0));
        while (cursor.MoveNext())
        {
            batch.Delete(cursor.Key);
        }
    }

    /// <summary>Adds the trees, as of the LSN that a batch brings the store to, to that batch.</summary>
    public void Save(OrderedBatch batch, ulong lsn, MetaRange map, Dictionary<ulong, RangeTree> trees)
    {
        // Each record takes an LSN. So the journal has at most a quarter of the changes that the store has seen.
        var isJournalFull = _entries >= MostEntries || lsn - _checkpointLsn > Math.Max((ulong)leastRecords, lsn / 4);
        var wantsNewTrees = _trees.Length == 0 || _isOutdated || isJournalFull;
        var isWorthIt = lsn >= (ulong)leastRecords && trees.Count > 0;
        if (wantsNewTrees && isWorthIt && trees.Values.All(tree => tree.State == TreeState.Complete))
        {
            Void();
            Adopt(map, trees);
            AddCheckpoint(batch, lsn);
        }
        else if (_trees.Length > 0 && isJournalFull)
        {
            AddCheckpoint(batch, lsn);
        }
        else if (_trees.Length > 0)
        {
            AddEntry(batch, lsn);
        }
    }

    private static IEnumerable<ulong> IdsOf(MetaRange map) =>
        map.Ranges.Select(range => range.Id).Prepend(RangeTrees.Bodiless.Id);

    private static byte[] KeyOf(byte part, uint number)
    {
        byte[] key = [StoreKeys.Trees, part, 0, 0, 0, 0];
        BinaryPrimitives.WriteUInt32BigEndian(key.AsSpan(2), number);
        return key;
    }

    private void Adopt(MetaRange map, Dictionary<ulong, RangeTree> trees) =>
        (_map, _treesById, _trees) = (map, trees, [.. IdsOf(map).Select(id => trees[id])]);

    /// <summary>A missing value is empty, which fails the first read.</summary>
    private ByteReader Get(byte part, uint number)
    {
        _value.Clear();
        store.TryGet(KeyOf(part, number), _value);
        return new ByteReader(_value.Written);
    }

    private bool TryApplyNextEntry(List<RangeTree> trees)
    {
        var reader = Get(Entry, _entries++);
        var (before, after) = (reader.UInt64(), reader.UInt64());
        if (before != _lsn || after <= before)
        {
            return false;
        }

        _lsn = after;
        while (reader is { Remaining: > 0, Failed: false })
        {
            trees[reader.Count(trees.Count - 1)].ReadChanges(ref reader);
        }

        return reader.Ended;
    }

    private void AddCheckpoint(OrderedBatch batch, ulong lsn)
    {
        (_checkpointLsn, _lsn, _entries) = (lsn, lsn, 0);
        _value.Clear();
        _value.UInt64(lsn);
        RangeCodec.Write(_value, _map);
        batch.Put(KeyOf(Head, 0), _value.Written);
        foreach (var (number, tree) in _trees.Index())
        {
            _value.Clear();
            tree.Write(_value);
            batch.Put(KeyOf(Tree, (uint)number), _value.Written);
        }
    }

    private void AddEntry(OrderedBatch batch, ulong lsn)
    {
        if (lsn == _lsn)
        {
            return;
        }

        _value.Clear();
        _value.UInt64(_lsn);
        _value.UInt64(_lsn = lsn);
        for (var number = 0; number < _trees.Length; number++)
        {
            if (_trees[number].Unsaved is { Length: > 0 })
            {
                _value.Varint((ulong)number);
                _trees[number].WriteChanges(_value);
            }
        }

        batch.Put(KeyOf(Entry, _entries++), _value.Written);
    }
}
