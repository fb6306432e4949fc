using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Slices;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Walking the keys of a slot.</summary>
internal sealed partial class SlotTable
{
    /// <summary>The slot's incremental readers, if any. They must be notified before each change.</summary>
    internal SlotReaders? Readers { get; set; }

    internal SliceLimits SliceLimits => _owner.SliceLimits;

    /// <summary>For reading, until the next mutation.</summary>
    internal HashIndex Index => _index;

    /// <summary>Copies up to <paramref name="limit"/> keys, even expired ones (CLUSTER GETKEYSINSLOT).</summary>
    public List<byte[]> Keys(int limit)
    {
        var entries = new List<Entry>(Math.Min(limit, Count));
        lock (this)
        {
            _index.Collect(0, limit, entries);
            return entries.Take(limit).Select(entry => entry.Key.ToArray()).ToList();
        }
    }

    /// <summary>Appends entries, including expired ones, from hash <paramref name="from"/> until
    /// <paramref name="found"/> holds <paramref name="count"/>. Returns the next hash, or 2³² at the end.</summary>
    internal ulong Collect(ulong from, int count, List<Entry> found) => _index.Collect(from, count, found);

    /// <summary>All entries, including expired ones. Valid under the lock until the next mutation.</summary>
    internal IEnumerable<KeyEntry> Entries()
    {
        foreach (var entry in _index)
        {
            yield return new KeyEntry(entry);
        }
    }

    /// <summary>The table must not be empty.</summary>
    internal KeyEntry RandomEntry(Prng random) => new(_index.Random(random));

    /// <summary>Starts loading the bucket of a key's hash into the processor's cache. It needs no lock.</summary>
    internal void PrefetchBucket(uint hash) => Prefetch(hash, entry: false);

    /// <summary>Prefetches the entry of a key's hash, once its bucket is cached. It needs no lock.</summary>
    internal void PrefetchEntry(uint hash) => Prefetch(hash, entry: true);

    /// <summary>Defragments a few keys from a cursor on; lists those whose contents need more steps.</summary>
    internal ulong Defragment(ulong cursor, Queue<(byte[] Key, ulong Cursor)> unfinished)
    {
        if (cursor == 0)
        {
            _expiries?.Defragment();
        }

        if (FieldSchedule is { } schedule)
        {
            // Its members are keys of this table, so the same cursor walks it.
            schedule.Defragment(cursor);
            _fieldSchedule = _fieldSchedule.Defragment();
        }

        return _index.Defragment(cursor, entry =>
        {
            if (KeyedValue.Defragment(entry, 0) is not 0 and var next)
            {
                unfinished.Enqueue((entry.Key.ToArray(), next));
            }

            return entry.Defragment();
        }) % HashIndex.End;
    }

    /// <inheritdoc cref="KeyedValue.Defragment"/>
    internal ulong Defragment(ReadOnlySpan<byte> key, ulong cursor) =>
        _index.Find(key) is { Found: true } found ? KeyedValue.Defragment(found.Entry, cursor) : 0;

    private void Prefetch(uint hash, bool entry)
    {
        if (_index.IsFlat)
        {
            _index.Prefetch(hash, entry, isLocked: false);
        }
        else if (Monitor.TryEnter(this))
        {
            _index.Prefetch(hash, entry, isLocked: true);
            Monitor.Exit(this);
        }
    }
}
