using System.Buffers.Binary;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Replication.Hints;

/// <summary>What to keep instead of a hint whose content must leave the disk; null for any other hint.</summary>
internal delegate byte[]? HintReplacer(ReadOnlyMemory<byte> hint);

/// <summary>What one member has missed: a log of its own, read from the front and emptied once it has everything.</summary>
internal sealed class HintQueue : IDisposable
{
    /// <summary>The stamp of a hint that never expires: a time that no clock reaches.</summary>
    public const long Ageless = long.MaxValue / 2;

    private const int StampBytes = sizeof(long);
    private readonly HintLimits _limits;
    private readonly Wal _log;
    private ulong _next; // the oldest that was not delivered
    private long _oldestMs; // when it came, or one before it
    private int _failures;
    private long _pausedUntilMs;
    private bool _underWay;

    private HintQueue(Wal log, HintLimits limits, long bytes, long oldestMs) =>
        (_log, _limits, _next, Bytes, _oldestMs) = (log, limits, log.FirstLsn, bytes, oldestMs);

    /// <summary>Bytes of hints that were not delivered.</summary>
    public long Bytes { get; private set; }

    /// <summary>Hints that were not delivered.</summary>
    public long Count => (long)(_log.NextLsn - _next);

    /// <summary>When the oldest of them came; null if it has no time.</summary>
    public long? OldestMs => _oldestMs < Ageless ? _oldestMs : null;

    /// <summary>When to look again; null while there is nothing to do.</summary>
    public long? DueMs => Count == 0 || _underWay ? null : _pausedUntilMs;

    public static (HintQueue? Queue, string Refusal) Open(IDisk disk, string directory, HintLimits limits)
    {
        var (bytes, oldest, isMalformed) = (0L, long.MaxValue, false);
        var opened = Wal.Open(disk, directory, new WalOptions { SegmentBytes = limits.SegmentBytes }, (step, _, record) =>
        {
            isMalformed |= step == WalStep.Record && record.Length < StampBytes;

            // A log that was emptied begins anew.
            (bytes, oldest) = step == WalStep.Record && !isMalformed
                ? (bytes + record.Length - StampBytes, Math.Min(oldest, BinaryPrimitives.ReadInt64LittleEndian(record)))
                : (0, long.MaxValue);
        });
        if (isMalformed && opened is WalOpenResult.Opened(var unusable, _))
        {
            unusable.Dispose();
            return (null, $"The log in '{directory}' has a hint without a time, which this version never writes.");
        }

        return opened is WalOpenResult.Opened(var log, _) ? (new HintQueue(log, limits, bytes, oldest), "") : (null, ((WalOpenResult.Refused)opened).Refusal);
    }

    /// <summary>False, and nothing changed, if there is no room.</summary>
    public bool Add(ReadOnlySpan<byte> hint, long stampMs)
    {
        if (Bytes > 0 && Bytes + hint.Length > _limits.BytesPerTarget)
        {
            return false;
        }

        _oldestMs = Count == 0 ? stampMs : _oldestMs;
        Span<byte> stamp = stackalloc byte[StampBytes];
        BinaryPrimitives.WriteInt64LittleEndian(stamp, stampMs);
        _log.Append(stamp, hint);
        Bytes += hint.Length;
        return true;
    }

    public void Commit() => _log.Commit(sync: true);

    /// <summary>The next batch; null if nothing is left that was committed.</summary>
    public HintBatch? Take(NodeId target)
    {
        var hints = new List<ReadOnlyMemory<byte>>();
        var next = _log.Read(_next, _limits.BatchBytes, (_, record) =>
        {
            _oldestMs = hints.Count == 0 ? BinaryPrimitives.ReadInt64LittleEndian(record) : _oldestMs;
            hints.Add(record[StampBytes..].ToArray());
        });
        _underWay = hints.Count > 0;
        return _underWay ? new HintBatch(target, hints, next) : null;
    }

    /// <summary>Drops what is too old, which makes room; returns how many hints that were.</summary>
    public long DropOld(long nowMs)
    {
        var dropped = 0L;
        while (Count > 0 && !_underWay && IsOld(_oldestMs, nowMs))
        {
            var (old, bytes, firstKept) = (0, 0L, (long?)null);
            var next = _log.Read(_next, _limits.BatchBytes, (_, record) =>
            {
                var at = BinaryPrimitives.ReadInt64LittleEndian(record);
                if (firstKept is null && IsOld(at, nowMs))
                {
                    (old, bytes) = (old + 1, bytes + record.Length - StampBytes);
                }
                else
                {
                    firstKept ??= at;
                }
            });
            if (next == _next)
            {
                break; // what there is was not committed yet
            }

            // Where all that was read is old, what follows may be as well.
            _oldestMs = firstKept ?? _oldestMs;
            dropped += old;
            Pass(_next + (ulong)old, bytes);
        }

        return dropped;
    }

    public void Delivered(HintBatch batch)
    {
        (_underWay, _failures, _pausedUntilMs) = (false, 0, 0);
        if (batch.Next > _next) // Otherwise it was rewritten meanwhile, and is sent again.
        {
            Pass(batch.Next, batch.Hints.Sum(hint => (long)hint.Length));
        }
    }

    /// <summary>Every hint in the files, including delivered ones that share a segment with others.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> OnDisk()
    {
        Commit();
        for (var next = _log.FirstLsn; next < _log.NextLsn;)
        {
            foreach (var record in Read(ref next, _log.NextLsn))
            {
                yield return record.AsMemory(StampBytes);
            }
        }
    }

    /// <summary>Appends all waiting hints again, as they are or replaced, and deletes the old files.
    /// A crash leaves duplicates.</summary>
    public void Rewrite(HintReplacer replace)
    {
        _log.StartSegment();
        for (ulong next = _next, end = _log.NextLsn; next < end;)
        {
            foreach (var record in Read(ref next, end))
            {
                var old = record.AsMemory(StampBytes);
                var hint = replace(old) is { } other ? other : old;
                _log.Append(record.AsSpan(0, StampBytes), hint.Span);
                Bytes += hint.Length - old.Length;
            }

            Commit();
            Pass(next, bytes: 0);
        }

        _log.DropBefore(_next);
    }

    public void Failed(long nowMs, Prng random)
    {
        _underWay = false;
        var pause = Math.Min(_limits.LongestPause.TotalMilliseconds, _limits.FirstPause.TotalMilliseconds * Math.Pow(2, _failures++));

        // Up to a quarter less, so that those who wait for one member do not come at once.
        _pausedUntilMs = nowMs + (long)(pause * (1 - (0.25 * random.Fraction())));
    }

    /// <summary>There is a reason to think that it is back.</summary>
    public void Hurry() => (_failures, _pausedUntilMs) = (0, 0);

    /// <summary>A clock that was set back must not make a pause longer than the longest.</summary>
    public bool IsDue(long nowMs) => DueMs is { } due && (due <= nowMs || due - nowMs > _limits.LongestPause.TotalMilliseconds);

    public void Dispose() => _log.Dispose();

    private List<byte[]> Read(ref ulong next, ulong end)
    {
        List<byte[]> records = [];
        _log.Read(next, _limits.BatchBytes, (_, record) => records.Add(record.ToArray()));
        var count = Math.Min((ulong)records.Count, end - next);
        Invariant.Check(count > 0, "a committed hint can be read");
        next += count;
        return records[..(int)count];
    }

    private void Pass(ulong next, long bytes)
    {
        (_next, Bytes) = (next, Bytes - bytes);
        if (_next == _log.NextLsn && bytes > 0)
        {
            _log.Reset(_next);
        }
        else
        {
            _log.DropBefore(_next);
        }
    }

    private bool IsOld(long at, long nowMs) => nowMs - at > _limits.MaxAge.TotalMilliseconds;
}
