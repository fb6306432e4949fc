using Trefoil.Assertions.Records;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>The effect of storing a record.</summary>
internal enum RecordOutcome
{
    /// <summary>It is the first record with its key.</summary>
    Created,

    /// <summary>It changed what was stored under its key.</summary>
    Changed,

    /// <summary>It is a duplicate, or older than what is stored.</summary>
    Unchanged,
}

/// <summary>Merges, indexes and recovers this node's records, and syncs them to the WAL before they are
/// acknowledged.</summary>
/// <remarks>A synchronous core with one owner. <see cref="Stage"/> any number of records, then <see cref="Commit"/>
/// makes them durable, with one write and one sync, and then visible. Only then may they be acknowledged. A record's
/// arrival number is its LSN, so replay preserves it. <see cref="Read"/> may be called on any thread. After a disk
/// exception nothing can be staged: the process exits and recovers acknowledged records from the WAL.</remarks>
internal sealed class AssertionStore : IDisposable
{
    private const byte RecordFormat = 1; // first byte of a record of the log
    private readonly Wal _wal;
    private readonly IOrderedStore _ordered;
    private readonly AssertionStoreOptions _options;
    private readonly StagedRecords _staged;
    private readonly ByteWriter _record = new();
    private long _sinceTrim;
    private long _unflushed;
    private ulong _flushed;
    private bool _failed;

    private AssertionStore(Wal wal, IOrderedStore ordered, AssertionStoreOptions options, StagedRecords staged, long unflushed)
    {
        (_wal, _ordered, _options, _staged, _flushed, _unflushed) = (wal, ordered, options, staged, ordered.FlushedLsn, unflushed);
        Answers = new SyncAnswers(ordered, staged.Ranges);
        Rivals = new(ordered);
        PurgedAtStart = Removed.PurgedIn(ordered);
        if (PurgedAtStart != Removed)
        {
            Unpurged.AddAll();
        }
    }

    /// <summary>Newest arrival that readers see, which is durable; 0 if there is none.</summary>
    public ulong LastArrival => _ordered.AppliedLsn;

    /// <summary>The stored counts as of the last commit. Thread-safe.</summary>
    public StoreCounts Counts => _staged.Counts;

    /// <summary>The Merkle trees over this node's ranges, updated by each commit. Thread-safe.</summary>
    public RangeTrees Ranges => _staged.Ranges;

    /// <summary>Serves anti-entropy requests. Thread-safe.</summary>
    public SyncAnswers Answers { get; }

    /// <summary>The learned models, as of the last commit; any thread.</summary>
    internal ModelCatalog Models => _staged.Models;

    internal ContestedIndex Contested => _staged.Contested;

    /// <summary>What had left the disk when the store was opened.</summary>
    internal Removed PurgedAtStart { get; }

    internal Removed Removed => _staged.Removed;

    /// <summary>Nothing is left in format 2. Ask on the writer's thread, or after a step has ended.</summary>
    internal bool IsMigrated => _staged.Layout == StoreLayout.Migrated;

    internal PurgeRanges Unpurged => _staged.Unpurged;

    /// <summary>Opens the WAL in <paramref name="directory"/>, such as <c>wal/assertions</c>, and replays it into the
    /// sorted store as recovered from disk. On success, the new instance owns both.</summary>
    public static StoreOpenResult Open(IDisk disk, string directory, IOrderedStore ordered, AssertionStoreOptions options)
    {
        var staged = new StagedRecords(ordered, new RangeTrees(ordered, options.LeastSavedRecords), options);
        if (!staged.TryLoad(out var format))
        {
            return new StoreOpenResult.Refused(format > StoreLayout.CompactFormat
                ? UnknownFormat.Refusal($"The assertion store is in format {format}")
                : $"The assertion store is in format {format}, and this version reads formats "
                + $"{StoreLayout.PlainFormat} and {StoreLayout.CompactFormat}. "
                + "Start the version that wrote it, save its claims "
                + "with 'trefoil assert export', then start this version with an empty data directory and 'trefoil assert import' them.");
        }

        staged.Ranges.Load();
        var flushed = ordered.AppliedLsn;
        var recovery = new StoreRecovery("ordered store", flushed, TryReplay);
        var log = recovery.Run(disk, directory, new() { SegmentBytes = options.SegmentBytes, Salt = options.Salt });
        if (log is not WalOpenResult.Opened(var wal, var found))
        {
            return new StoreOpenResult.Refused(((WalOpenResult.Refused)log).Refusal);
        }

        staged.Apply(wal.NextLsn - 1);
        return new StoreOpenResult.Opened(
            new AssertionStore(wal, ordered, options, staged, recovery.ReplayedBytes),
            new StoreReport(flushed, recovery.Replayed, recovery.ReplayedBytes, found.TornBytes, found.TornAt));

        bool TryReplay(ulong lsn, ReadOnlySpan<byte> bytes)
        {
            if (StrayDrop.TryRead(bytes) is { } drop)
            {
                staged.Drop(drop, lsn);
                return true;
            }

            if (Decode(bytes) is not { } record)
            {
                return false;
            }

            staged.Add(record, lsn);
            if (staged.Bytes >= options.ReplayBatchBytes)
            {
                staged.Apply(lsn);
            }

            return true;
        }
    }

    internal Rivals Rivals { get; }

    /// <summary>Merges a record and queues it for the WAL. It must be validated (<see cref="RecordRules"/>) and must
    /// not change afterwards.</summary>
    public RecordOutcome Stage(Record record)
    {
        ThrowIfFailed();
        if (record is Record.Claim { Body.IsEmpty: false } claim)
        {
            ClaimFields.Check(claim.Body.Span); // a body that is none must not get as far as the log
        }

        _failed = true;
        var outcome = _staged.Add(record, _wal.NextLsn);
        if (outcome != RecordOutcome.Unchanged)
        {
            _record.Clear();
            _record.Byte(RecordFormat);
            RecordCodec.Write(_record, _staged.ForLog(record));
            _wal.Append(_record.Written);
            _sinceTrim += _record.Length;
            Rivals.Note(record);
        }

        _failed = false;
        return outcome;
    }

    /// <summary>Makes staged records durable, then visible. All may then be acknowledged, unchanged ones too.</summary>
    public void Commit()
    {
        ThrowIfFailed();
        if (_staged.IsEmpty)
        {
            return;
        }

        _failed = true;
        _wal.Commit(sync: true);
        _staged.Apply(_wal.NextLsn - 1);
        if (_sinceTrim >= _options.TrimBytes)
        {
            Trim();
        }

        _failed = false;
    }

    /// <summary>Commits what is staged, and then the drop.</summary>
    internal void Drop(StrayDrop drop)
    {
        Commit();
        _failed = true;
        _record.Clear();
        drop.Write(_record);
        var lsn = _wal.Append(_record.Written);
        _wal.Commit(sync: true);
        _staged.Drop(drop, lsn);
        _failed = false;
    }

    /// <summary>Commits what is staged, and takes a step to format 3, which release 0.5.0 cannot open.</summary>
    internal void Migrate()
    {
        Commit();
        if (!IsMigrated)
        {
            _failed = true;
            _staged.Migrate();
            _failed = false;
        }
    }

    /// <summary>Opens a single-threaded reader as of the last commit; dispose it. <paramref name="only"/> filters the
    /// subjects in its lists and counts, unless it is null.</summary>
    public AssertionReader Read(SubjectRule? only = null) => new(_ordered, only, _staged.Crowded);

    /// <summary>Flushes the sorted store and deletes the part of the WAL that it covers. Blocks on the disk.</summary>
    public void Flush()
    {
        ThrowIfFailed();
        _failed = true;
        _ordered.Flush();
        Trim();
        _failed = false;
    }

    /// <summary>Flushes the sorted store and deletes all records of the WAL. Nothing may be staged.</summary>
    internal void EmptyLog()
    {
        Flush();
        _failed = true;
        _wal.StartSegment();
        _wal.DropBefore(_ordered.FlushedLsn + 1);
        _failed = false;
    }

    /// <summary>Closes the WAL and the sorted store. Uncommitted records are lost, as in a crash.</summary>
    public void Dispose()
    {
        _wal.Dispose();
        _ordered.Dispose();
    }

    /// <summary>Closes cleanly: nothing is left to replay, and WAL damage cannot be taken for a torn tail.</summary>
    public void Close()
    {
        Commit();
        Ranges.Save();
        Flush();
        _wal.Seal(mark: 0);
        Dispose();
    }

    /// <summary>Decodes a WAL record; null if it is invalid.</summary>
    internal static Record? Decode(ReadOnlySpan<byte> bytes)
    {
        var record = bytes.IsEmpty || bytes[0] != RecordFormat ? null : RecordCodec.TryRead(bytes[1..].ToArray());
        return record is Record.Claim { Body: { IsEmpty: false } body } && !ClaimFields.AreIn(body.Span)
            ? null
            : record;
    }

    private void Trim()
    {
        _unflushed += _sinceTrim;
        _sinceTrim = 0;
        if (_unflushed >= _options.MaxUnflushedBytes)
        {
            _ordered.Flush();
        }

        if (_ordered.FlushedLsn is var flushed && flushed != _flushed)
        {
            // Flushes are sequential, so the byte count restarts at each one observed.
            (_flushed, _unflushed) = (flushed, 0);
            _wal.DropBefore(flushed + 1);
        }
    }

    private void ThrowIfFailed()
    {
        if (_failed)
        {
            throw new InvalidOperationException("The assertion store failed while it wrote: what it holds is unknown until it is opened again.");
        }
    }
}
