using System.Collections.Concurrent;

namespace Trefoil.TimeSeries.Store;

/// <summary>Where points came or went since their digest was taken, by shard and slice of time. One thread touches, any thread looks.</summary>
internal sealed class TouchedSlices
{
    /// <summary>A slice is 2^36 ns long, about 69 seconds.</summary>
    public const int SliceBits = 36;

    private const int SlicesBits = ShardDigests.WindowBits - SliceBits;
    private const int MaxRanges = 1000;
    private readonly Lock _gate = new();
    private readonly List<(long FromNs, long ToNs, ulong Lsn)> _ranges = [];
    private ConcurrentDictionary<long, TouchedWindow>?[] _shards = []; // by window, of 64 slices each: nobody may ask for years
    private (long Slice, ulong Lsn)[] _recent = []; // by shard: most points of a record fall where the one before them did

    /// <summary>A point came with a record.</summary>
    public void Touch(int shard, long timeNs, ulong lsn)
    {
        var touch = (timeNs >> SliceBits, lsn);
        if (shard >= _recent.Length)
        {
            Grow(shard);
        }

        if (_recent[shard] != touch)
        {
            _recent[shard] = touch;
            Mark(shard, touch.Item1 >> SlicesBits, 1ul << (int)touch.Item1, lsn);
        }
    }

    /// <summary>Points came with a record, at these ascending times.</summary>
    public void Touch(int shard, ReadOnlySpan<long> times, ulong lsn)
    {
        if (shard >= _recent.Length)
        {
            Grow(shard);
        }

        for (var i = 0; i < times.Length;)
        {
            var (window, slices) = (times[i] >> ShardDigests.WindowBits, 0ul);
            for (; i < times.Length && times[i] >> ShardDigests.WindowBits == window; i++)
            {
                slices |= 1ul << (int)(times[i] >> SliceBits);
            }

            Mark(shard, window, slices, lsn);
        }
    }

    /// <summary>A record took points away from one time to another, both included, in any shard.</summary>
    public void Touch(long fromNs, long toNs, ulong lsn)
    {
        lock (_gate)
        {
            if (_ranges.Count == MaxRanges)
            {
                _ranges.Clear();
                (fromNs, toNs) = (long.MinValue, long.MaxValue);
            }

            _ranges.Add((fromNs, toNs, lsn));
        }
    }

    /// <summary>Windows of a shard to which something came, by number.</summary>
    public KeyValuePair<long, TouchedWindow>[] Windows(int shard) => Find(shard)?.ToArray() ?? [];

    /// <summary>Ranges that lost something with records after an LSN.</summary>
    public List<(long FromNs, long ToNs, ulong Lsn)> RangesAfter(ulong lsn)
    {
        lock (_gate)
        {
            return _ranges.FindAll(range => range.Lsn > lsn);
        }
    }

    /// <summary>The digest of a window is up to date, unless it was touched again.</summary>
    public void Settle(int shard, KeyValuePair<long, TouchedWindow> window) => Find(shard)?.TryRemove(window);

    /// <summary>The first nanoseconds of the slices that were touched.</summary>
    public static IEnumerable<long> SlicesOf(KeyValuePair<long, TouchedWindow> window)
    {
        for (var slice = 0; slice < 1 << SlicesBits; slice++)
        {
            if ((window.Value.Slices & (1ul << slice)) != 0)
            {
                yield return ((window.Key << SlicesBits) + slice) << SliceBits;
            }
        }
    }

    private void Grow(int shard)
    {
        Array.Resize(ref _recent, Math.Max(shard + 1, 2 * _recent.Length));
        var larger = _shards;
        Array.Resize(ref larger, _recent.Length);
        Volatile.Write(ref _shards, larger);
    }

    private void Mark(int shard, long window, ulong slices, ulong lsn)
    {
        var windows = _shards[shard];
        if (windows is null)
        {
            Volatile.Write(ref _shards[shard], windows = new ConcurrentDictionary<long, TouchedWindow>());
        }

        // If it was settled in between, some slices are read once more.
        var before = windows.GetValueOrDefault(window);
        var after = new TouchedWindow(lsn, before.Slices | slices);
        if (after != before)
        {
            windows[window] = after;
        }
    }

    private ConcurrentDictionary<long, TouchedWindow>? Find(int shard)
    {
        var shards = Volatile.Read(ref _shards);
        return shard < shards.Length ? Volatile.Read(ref shards[shard]) : null;
    }
}

/// <summary>What was touched of a window.</summary>
/// <param name="Lsn">Of the last touch.</param>
/// <param name="Slices">A bit for each that was.</param>
internal readonly record struct TouchedWindow(ulong Lsn, ulong Slices);
