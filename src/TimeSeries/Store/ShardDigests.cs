namespace Trefoil.TimeSeries.Store;

/// <summary>What the windows of each shard come to. Remembered: only what points came to, or went from, is read again.</summary>
/// <remarks>
/// Windows that are written to now are remembered by slices, so a question under load reads the last minutes and not the last hour.
/// Any thread may ask; two that ask for one shard wait for each other. The first question about a shard reads all of
/// it,
/// unless its sums were stored.
/// </remarks>
internal sealed class ShardDigests(TouchedSlices touched)
{
    /// <summary>A window is 2^42 ns long, about 73 minutes.</summary>
    public const int WindowBits = 42;

    private const int SliceBits = TouchedSlices.SliceBits;
    private const int MaxSliced = 8; // windows of a shard; more are written to only when history is
    private readonly Lock _gate = new();
    private readonly SortedDictionary<int, Known> _shards = [];

    /// <summary>The windows that have points, each under its first nanosecond.</summary>
    /// <param name="shard">Which.</param>
    /// <param name="open">Opens a reader of it.</param>
    /// <param name="through">Values with a higher version do not count.</param>
    /// <param name="cancel">Looked at between series.</param>
    public SortedDictionary<long, DigestSum> Windows(
        int shard, Func<ShardReader> open, ulong through, CancellationToken cancel)
    {
        var known = Find(shard);
        lock (known)
        {
            // In this order: what the reader sees has been touched by now.
            using var reader = open();
            Refresh(shard, known, reader, cancel);
            var digests = new SortedDictionary<long, DigestSum>();
            var mixed = new SortedSet<long>();
            foreach (var (start, window) in known.Windows!)
            {
                if (window.Sum.Highest <= through)
                {
                    digests.Add(start, window.Sum);
                }
                else
                {
                    mixed.Add(start);
                }
            }

            var sums = mixed.Count > MaxSliced
                ? ReadWindows(known, reader, mixed, through, cancel)
                : mixed.Select(start => KeyValuePair.Create(start, DigestSum.Of(Slices(known, reader, start, through, cancel).Values)));
            foreach (var (start, sum) in sums.Where(each => each.Value.Count > 0))
            {
                digests.Add(start, sum);
            }

            return digests;
        }
    }

    /// <summary>The slices of a window that have points, each under its first nanosecond.</summary>
    /// <inheritdoc cref="Windows"/>
    public SortedDictionary<long, ulong> Slices(int shard, long window, Func<ShardReader> open, ulong through, CancellationToken cancel)
    {
        var known = Find(shard);
        lock (known)
        {
            using var reader = open();
            Refresh(shard, known, reader, cancel);
            var sums = known.Windows!.ContainsKey(window) ? Slices(known, reader, window, through, cancel) : [];
            return new SortedDictionary<long, ulong>(sums.ToDictionary(slice => slice.Key, slice => slice.Value.Digest));
        }
    }

    /// <summary>The sums of the shards that were asked about, as of the last commit. It waits for no reader.</summary>
    /// <remarks>For the store's owner, while nothing is staged. Windows that changed since have an empty sum.</remarks>
    public SortedDictionary<int, List<WindowSum>> Capture()
    {
        var captured = new SortedDictionary<int, List<WindowSum>>();
        lock (_gate)
        {
            foreach (var (shard, known) in _shards)
            {
                // In this order: a window that is no longer among the touched ones has been published.
                var stale = touched.Windows(shard).Select(window => window.Key << WindowBits).ToHashSet();
                if (known.Published is not var (lsn, sums))
                {
                    continue;
                }

                var ranges = touched.RangesAfter(lsn);
                if (!ranges.Exists(IsAllTime))
                {
                    stale.UnionWith(Overlapping(sums.Select(window => window.StartNs), ranges));
                    var current = sums.Where(window => !stale.Contains(window.StartNs));
                    var marks = stale.Select(start => new WindowSum(start, default));
                    captured[shard] = [.. current.Concat(marks).OrderBy(window => window.StartNs)];
                }
            }
        }

        return captured;
    }

    /// <summary>Takes in what <see cref="Capture"/> returned at an LSN, before the WAL after it is replayed.</summary>
    public void Restore(SortedDictionary<int, List<WindowSum>> shards, ulong lsn)
    {
        foreach (var (shard, windows) in shards)
        {
            var known = Find(shard);
            (known.Windows, known.Lsn) = ([], lsn);
            foreach (var (start, sum) in windows)
            {
                if (sum.Count > 0)
                {
                    known.Windows[start] = new Window(sum);
                }
                else
                {
                    touched.Touch(shard, [start], lsn);
                }
            }

            known.Publish();
        }
    }

    /// <summary>Such a change may also bring points back, in windows that had none.</summary>
    private static bool IsAllTime((long FromNs, long ToNs, ulong Lsn) range) =>
        range is (long.MinValue, long.MaxValue, _);

    private static IEnumerable<long> Overlapping(
        IEnumerable<long> windows, List<(long FromNs, long ToNs, ulong Lsn)> ranges) =>
        ranges.SelectMany(
            range => windows.Where(start => start <= range.ToNs && start + (1L << WindowBits) - 1 >= range.FromNs));

    private Known Find(int shard)
    {
        lock (_gate)
        {
            return _shards.TryGetValue(shard, out var found) ? found : _shards[shard] = new Known();
        }
    }

    private void Refresh(int shard, Known known, ShardReader reader, CancellationToken cancel)
    {
        var news = touched.Windows(shard);
        var ranges = touched.RangesAfter(known.Lsn);
        var isChanged = known.Windows is null || news.Length > 0 || ranges.Count > 0;
        if (known.Windows is null || ranges.Exists(IsAllTime))
        {
            var windows = new SortedDictionary<long, Window>();
            foreach (var (start, sum) in reader.Sum(WindowBits, long.MinValue, long.MaxValue, ulong.MaxValue, cancel))
            {
                windows.Add(start, new Window(sum));
            }

            known.Windows = windows;
        }
        else
        {
            Refresh(known, reader, ranges, news.SelectMany(TouchedSlices.SlicesOf), cancel);
        }

        known.Lsn = reader.Lsn;
        if (isChanged)
        {
            known.Publish();
        }

        foreach (var window in news.Where(window => window.Value.Lsn <= reader.Lsn))
        {
            touched.Settle(shard, window);
        }
    }

    private static void Refresh(Known known, ShardReader reader, List<(long FromNs, long ToNs, ulong Lsn)> ranges, IEnumerable<long> slices, CancellationToken cancel)
    {
        var stale = new SortedSet<long>(Overlapping(known.Windows!.Keys, ranges)); // windows to read as a whole
        foreach (var news in slices.GroupBy(slice => slice >> WindowBits << WindowBits).Where(window => !stale.Contains(window.Key)).ToList())
        {
            if (known.Windows!.TryGetValue(news.Key, out var window) && window.Slices is { } sums)
            {
                var read = Read(reader, [.. news], SliceBits, SliceBits, ulong.MaxValue, cancel);
                news.ToList().ForEach(slice => sums.Remove(slice));
                read.ForEach(slice => sums.Add(slice.Key, slice.Value));
                window.Sum = DigestSum.Of(sums.Values);
            }
            else
            {
                stale.Add(news.Key);
            }
        }

        // Read before anything is forgotten: it may be broken off.
        var windows = ReadWindows(known, reader, stale, ulong.MaxValue, cancel);
        stale.ToList().ForEach(start => known.Windows!.Remove(start));
        windows.ForEach(window => known.Windows!.Add(window.Key, new Window(window.Value)));
    }

    /// <summary>The slices of a window that is known; from now on they are, too.</summary>
    private static SortedDictionary<long, DigestSum> Slices(Known known, ShardReader reader, long start, ulong through, CancellationToken cancel)
    {
        var window = known.Windows![start];
        if (window.Slices is not { } slices)
        {
            slices = [];
            Read(reader, [start], WindowBits, SliceBits, ulong.MaxValue, cancel).ForEach(slice => slices.Add(slice.Key, slice.Value));
            window.Slices = slices;
            known.Sliced.Enqueue(start);
            if (known.Sliced.Count > MaxSliced && known.Windows.TryGetValue(known.Sliced.Dequeue(), out var first))
            {
                first.Slices = null;
            }
        }

        var (sums, mixed) = (new SortedDictionary<long, DigestSum>(), new SortedSet<long>());
        foreach (var (slice, sum) in slices)
        {
            if (sum.Highest <= through)
            {
                sums.Add(slice, sum);
            }
            else
            {
                mixed.Add(slice);
            }
        }

        Read(reader, mixed, SliceBits, SliceBits, through, cancel).ForEach(slice => sums.Add(slice.Key, slice.Value));
        return sums;
    }

    /// <summary>Reads windows, and those at once that have no other between them: sparse rows share their
    /// groups.</summary>
    private static List<KeyValuePair<long, DigestSum>> ReadWindows(
        Known known, ShardReader reader, SortedSet<long> wanted, ulong through, CancellationToken cancel)
    {
        var sums = new List<KeyValuePair<long, DigestSum>>();
        long[] starts = [.. wanted];
        long[] others = starts.Length > 1 ? [.. known.Windows!.Keys.Where(start => !wanted.Contains(start))] : [];
        foreach (var run in starts.GroupBy(start => Array.BinarySearch(others, start)))
        {
            var read = reader.Sum(WindowBits, run.First(), run.Last() + (1L << WindowBits) - 1, through, cancel);
            sums.AddRange(read.Where(window => wanted.Contains(window.Key)));
        }

        return sums;
    }

    /// <summary>Reads parts of time, neighbours at once.</summary>
    /// <param name="reader">Of the shard.</param>
    /// <param name="parts">Their first nanoseconds.</param>
    /// <param name="partBits">Each is 2^this ns long.</param>
    /// <param name="bits">What is told apart in them.</param>
    /// <param name="through">Values with a higher version do not count.</param>
    /// <param name="cancel">Looked at between series.</param>
    private static List<KeyValuePair<long, DigestSum>> Read(ShardReader reader, SortedSet<long> parts, int partBits, int bits, ulong through, CancellationToken cancel)
    {
        var sums = new List<KeyValuePair<long, DigestSum>>();
        var starts = parts.ToArray();
        for (int first = 0, next; first < starts.Length; first = next)
        {
            next = first + 1;
            while (next < starts.Length && starts[next] == starts[next - 1] + (1L << partBits))
            {
                next++;
            }

            sums.AddRange(reader.Sum(bits, starts[first], starts[next - 1] + (1L << partBits) - 1, through, cancel));
        }

        return sums;
    }

    /// <summary>A shard as it was at an LSN.</summary>
    private sealed class Known
    {
        private volatile Sums? _published;

        /// <summary>A copy for threads that must not wait for the lock; null until the shard has been read.</summary>
        public Sums? Published => _published;

        public SortedDictionary<long, Window>? Windows { get; set; }

        public ulong Lsn { get; set; }

        /// <summary>Windows whose slices are known, or were.</summary>
        public Queue<long> Sliced { get; } = new();

        public void Publish() =>
            _published = new Sums(Lsn, [.. Windows!.Select(window => new WindowSum(window.Key, window.Value.Sum))]);
    }

    private sealed record Sums(ulong Lsn, WindowSum[] Windows);

    /// <summary>What a window comes to, and its slices if they are known.</summary>
    private sealed class Window(DigestSum sum)
    {
        public DigestSum Sum { get; set; } = sum;

        public SortedDictionary<long, DigestSum>? Slices { get; set; }
    }
}
