using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Engine.Backup;

/// <summary>A shard's slots from a log position on, encoded as in <see cref="ChangeEntry.Slots"/>.</summary>
internal sealed record SlotChange(NodeId Shard, ulong Version, ulong AfterLsn, long TimeMs, byte[] Slots);

/// <summary>When recent records were written, and when the shard's slots changed. Bounded and thread-safe.</summary>
/// <remarks>Records have no timestamp, so the end of the log is marked at most once a millisecond. Replicas do the
/// same, so they can continue after a failover. Anything older than this process, or dropped, gets the time
/// <see cref="KnownSinceMs"/>.</remarks>
internal sealed class LogTimeline(TimeProvider time, ulong lastLsn)
{
    private const int IdleMarks = 1 << 15;
    private const int ArchivedMarks = 1 << 20;
    private const int MaxChangeBytes = 2 << 20;
    private const int BytesPerChange = 128;

    private readonly Lock _lock = new();

    /// <summary>Ascending. The first mark covers all records up to it.</summary>
    private readonly List<(ulong Lsn, long Ms)> _marks = [(lastLsn, time.GetUtcNow().ToUnixTimeMilliseconds())];

    private readonly Queue<SlotChange> _changes = [];
    private SlotChange? _newest;
    private SlotChange? _dropped;
    private Topology? _seen;
    private int _changeBytes;
    private long _nowMs;
    private bool _hasCaughtUp; // the records after the first mark came from a primary, and may be older than the mark

    /// <summary>An archiver is reading, so more marks are kept.</summary>
    public bool IsArchived { get; set; }

    /// <summary>Records the new end of the log.</summary>
    public void Written(ulong lsn, bool isShipped = false)
    {
        lock (_lock)
        {
            if (lsn <= _marks[^1].Lsn)
            {
                return;
            }

            var nowMs = NowMs();
            if (_marks.Count > 1 && _marks[^1].Ms == nowMs)
            {
                _marks[^1] = (lsn, nowMs);
                return;
            }

            _hasCaughtUp = _marks.Count == 1 ? isShipped : _hasCaughtUp;
            if (_marks.Count >= (IsArchived ? ArchivedMarks : IdleMarks))
            {
                _hasCaughtUp = false;
                _marks.RemoveRange(0, _marks.Count / 4);
            }

            _marks.Add((lsn, nowMs));
        }
    }

    /// <summary>A snapshot has replaced the log up to here.</summary>
    public void Restart(ulong lsn)
    {
        lock (_lock)
        {
            _marks.Clear();
            _marks.Add((lsn, NowMs()));
        }
    }

    /// <summary>Called in order, before anything acts on the topology.</summary>
    public void Viewed(Topology topology, NodeId self, ulong lsn)
    {
        lock (_lock)
        {
            var seen = _seen;
            _seen = topology;
            if (topology.Find(self) is not { } node || (ReferenceEquals(seen?.Slots, topology.Slots)
                && ReferenceEquals(seen.Marks, topology.Marks) && ReferenceEquals(seen.Nodes, topology.Nodes)))
            {
                return;
            }

            var (shard, slots) = (KeyCallNames.ShardOf(node), SlotsOf(topology, node.IsPrimary ? self : node.PrimaryId));
            if (_newest?.Shard == shard && _newest.Slots.AsSpan().SequenceEqual(slots))
            {
                return;
            }

            _changes.Enqueue(_newest = new SlotChange(shard, topology.Version, lsn, NowMs(), slots));
            for (_changeBytes += slots.Length + BytesPerChange; _changeBytes > MaxChangeBytes;)
            {
                _dropped = _changes.Dequeue();
                _changeBytes -= _dropped.Slots.Length + BytesPerChange;
            }
        }
    }

    /// <summary>A record's time, and the last record with that time. A future record gets the current time.</summary>
    public (ulong Lsn, long Ms) TimeOf(ulong lsn)
    {
        lock (_lock)
        {
            var (low, high) = (0, _marks.Count);
            while (low < high)
            {
                var middle = (low + high) / 2;
                (low, high) = _marks[middle].Lsn < lsn ? (middle + 1, high) : (low, middle);
            }

            return low < _marks.Count ? _marks[low] : (lsn, NowMs());
        }
    }

    /// <summary>False for a record that may be much older than <see cref="TimeOf"/> says.</summary>
    public bool HasTimeOf(ulong lsn)
    {
        lock (_lock)
        {
            return lsn > _marks[0].Lsn;
        }
    }

    /// <summary>The slot changes that the archive lacks, oldest first.</summary>
    public Queue<SlotChange> ChangesAfter(LogPlace place)
    {
        lock (_lock)
        {
            return new(_changes.Where(change => change.Shard == place.Shard && change.Version > place.Version));
        }
    }

    /// <summary>The time before which changes after this position lack exact times; 0 if all are exact.</summary>
    public long KnownSinceMs(LogPlace place)
    {
        lock (_lock)
        {
            return Math.Max(
                place.Lsn < _marks[0].Lsn || _hasCaughtUp ? _marks[0].Ms : 0,
                _dropped?.Version > place.Version ? _changes.Peek().TimeMs : 0);
        }
    }

    private static byte[] SlotsOf(Topology topology, NodeId primary)
    {
        var writer = new ByteWriter(16);
        Write([.. topology.RangesOf(primary)]);
        Write([.. topology.Marks.Where(mark => mark.Holder == primary && mark.Kind == SlotMarkKind.Importing)
            .Select(mark => new SlotRange(mark.Slot, mark.Slot))]);
        return writer.ToArray();

        void Write(SlotRange[] ranges)
        {
            writer.Varint((ulong)ranges.Length);
            foreach (var range in ranges)
            {
                writer.Varint((ulong)range.Start);
                writer.Varint((ulong)range.End);
            }
        }
    }

    /// <summary>Never goes back, even if the clock does.</summary>
    private long NowMs() => _nowMs = Math.Max(_nowMs, time.GetUtcNow().ToUnixTimeMilliseconds());
}
