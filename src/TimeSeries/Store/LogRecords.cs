using Trefoil.Primitives;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>The records of the log, and what they come to when they are read again.</summary>
/// <remarks>
/// A record is a kind, the time at which this node took it, and: for points the policy's number and the <see cref="PointBatch"/>; for changes a
/// count and <see cref="CatalogRecord"/>s, each with its length; for copied groups the policy's number and the
/// <see cref="Blocks.GroupBatch"/>. An <see cref="ArchiveNote"/> may precede it.
/// </remarks>
internal sealed class LogRecords(StoreParts parts, FlushSpace space)
{
    private const byte Points = 1;
    private const byte Changes = 2;
    private const byte Groups = 3;

    /// <summary>With so much per series, a larger memtable would hardly give larger groups.</summary>
    private const long FullGroupBytes = 128 << 10;

    /// <summary>With less per series, a flush would write groups of a few rows, only to merge them soon.</summary>
    private const long FewRowsBytes = 256;

    /// <summary>Leaves room in a <see cref="MemtableArena"/> for the largest commit.</summary>
    private const long MaxFlushBytes = 256 << 20;

    /// <summary>New series are flushed in one atomic batch, which is in memory several times over.</summary>
    private const int MaxNewSeries = 1 << 15;

    /// <summary>Far more, because a flush of many known series takes as long as adding so many new ones slowly.</summary>
    private const int OverdueNewSeries = 8 * MaxNewSeries;

    private readonly ByteWriter _head = new();
    private readonly ByteWriter _change = new();
    private readonly LatePoints _late = new();
    private readonly DroppedPoints _dropped = new();
    private readonly SumInvalidation _sums = new(parts.Catalog, parts.Sums);
    private GroupStage? _groups;

    public Catalog Catalog => parts.Catalog;

    public StoreParts Stored => parts;

    public ChangeBacklog? Backlog { get; set; }

    /// <summary>Bytes of changes that were logged or replayed since the last flush.</summary>
    public long ChangeBytes { get; set; }

    /// <summary>Where points go that come now.</summary>
    public Memtable Memtable { get; set; } = new(space);

    public FlushSpace Space => space;

    /// <summary>The memtable is as large as it should get, see <see cref="TimeSeriesOptions.SealBytes"/>.</summary>
    public bool IsFlushDue => Memtable.UnpackedBytes >= DueBytes || Catalog.NewSeries >= MaxNewSeries;

    /// <summary>It is as large as it may get while the flush before it is running.</summary>
    public bool IsFlushOverdue => Memtable.UnpackedBytes >= DueBytes * 3 / 2 || Catalog.NewSeries >= OverdueNewSeries;

    /// <summary>The memtable has so few rows for each series that a flush costs far more than writing them did.</summary>
    public bool HasFewRowsEach => Memtable.UnpackedBytes < FewRowsBytes * Memtable.Count;

    private long DueBytes
    {
        get
        {
            var usual = Math.Min(parts.Options.SealBytes, MaxFlushBytes);
            var limit = Math.Clamp(FullGroupBytes * Memtable.Count, usual / 4, usual);
            return Math.Min(Math.Clamp(FewRowsBytes * Memtable.Count, limit, 4 * usual), parts.Host.MemtableLimit);
        }
    }

    private BatchStage Stage { get; } = new(parts.Catalog);

    private GroupStage GroupStage => _groups ??= new GroupStage(Catalog);

    /// <summary>The <see cref="ChangeRecord"/>s of the record that follows a note.</summary>
    public static List<byte[]> ChangesOf(ArchiveNote note, ReadOnlySpan<byte> record)
    {
        var reader = new ByteReader(record);
        var (kind, at) = (reader.Byte(), HybridTime.Read(ref reader));
        if (kind == Changes)
        {
            return ChangeRecord.Of(note.LoggedMs, note.Schema);
        }

        reader.UInt32();
        var (nowMs, database, policy, _) = note;
        return kind == Groups ? ChangeRecord.OfGroups(nowMs, database, policy, reader.Rest)
            : [ChangeRecord.Of(nowMs, database, policy, reader.Rest, at)];
    }

    /// <summary>Takes copied groups in, and puts what is new on its way to the log; see
    /// <see cref="GroupStage.Take"/>.</summary>
    public WriteResult.Stored? TakeGroups(Wal wal, Policy policy, VersionedPoints groups, Lazy<SeriesRows> stored)
    {
        var intake = new Intake(policy, wal.NextLsn, groups.Version, Memtable, null, IsNew: true);
        var result = GroupStage.Take(intake, groups.Points, stored);
        if (GroupStage.Taken.IsEmpty)
        {
            return result;
        }

        Begin(Groups, HybridTime.Unpack(groups.Version, NodeId.None), policy, schema: []);
        var lsn = wal.Append(_head.Written, GroupStage.Taken);
        Backlog?.StageGroups(lsn, policy, GroupStage.Taken);
        return result;
    }

    /// <summary>Takes a new batch in, and puts it on its way to the log.</summary>
    /// <param name="wal">The log.</param>
    /// <param name="policy">Where its points go.</param>
    /// <param name="batch">Is marked.</param>
    /// <param name="at">When it was accepted: the version of its values.</param>
    /// <param name="flushing">What is on its way into the ordered store.</param>
    public WriteResult.Stored Take(Wal wal, Policy policy, PointBatch batch, HybridTime at, Memtable? flushing)
    {
        var dropped = _dropped.Mark(Catalog.Agreed, policy, batch, at.Packed);
        _late.Begin();
        var intake = IntakeOf(policy, wal.NextLsn, at) with { Late = Catalog.KeepsVersions ? _late : null, IsNew = true };
        var keepsConflicts = batch.HasAcceptedTypes && Catalog.Registers.Position is not null;
        var result = Stage.Take(intake with { KeepsConflicts = keepsConflicts }, batch);
        _late.Settle(intake, batch, flushing, parts.Blocks);
        if (result.Written > _late.Superseded + dropped)
        {
            Append(wal, policy, batch, at);
        }

        if (_late.Rest.Count > 0)
        {
            Stage.Replay(IntakeOf(policy, wal.NextLsn, at), _late.Rest.Bytes);
            Append(wal, policy, _late.Rest, at);
        }

        return _late.LostTo > 0 && parts.Host.ReportsRivals ? result with { LostTo = _late.LostTo } : result;
    }

    private void Append(Wal wal, Policy policy, PointBatch batch, HybridTime at)
    {
        Begin(Points, at, policy, schema: []);
        var lsn = wal.Append(_head.Written, batch.Bytes);
        Backlog?.Stage(lsn, policy, batch, at);
    }

    /// <summary>Without its <paramref name="schema"/> the record gets no note, and an archive cannot pass it.</summary>
    public ulong Append(Wal wal, List<CatalogRecord> changes, HybridTime at, IReadOnlyList<SchemaRecord>? schema)
    {
        Begin(Changes, at, policy: null, schema);
        _head.Varint((ulong)changes.Count);
        foreach (var change in changes)
        {
            _change.Clear();
            change.Write(_change);
            _head.Bytes(_change.Written);
        }

        ChangeBytes += _head.Length;
        return wal.Append(_head.Written);
    }

    public void Apply(CatalogRecord change, ulong lsn)
    {
        Memtable.LastChangeLsn = lsn;
        Catalog.Apply(change, lsn, Memtable, _sums);
    }

    /// <summary>Takes a record of the log in; false if it is none that this version knows.</summary>
    public bool TryReplay(ulong lsn, ReadOnlySpan<byte> record)
    {
        var reader = new ByteReader(record);
        if (record is [ArchiveNote.Kind, ..] && ArchiveNote.TryRead(ref reader) is null)
        {
            return false;
        }

        var kind = reader.Byte();
        var at = HybridTime.Read(ref reader);
        if (kind == Points && Catalog.Find(reader.UInt32()) is { } policy && BatchCheck.IsReadable(reader.Rest))
        {
            Stage.Replay(IntakeOf(policy, lsn, at), reader.Rest);
            return true;
        }

        if (kind == Groups)
        {
            return Catalog.KeepsVersions && Catalog.Find(reader.UInt32()) is { } target
                && GroupStage.TryReplay(target, reader.Rest.ToArray(), Memtable, lsn);
        }

        ChangeBytes += record.Length;
        return kind == Changes && TryReplayChanges(ref reader, lsn);
    }

    private Intake IntakeOf(Policy policy, ulong lsn, HybridTime at)
    {
        if (!Catalog.KeepsVersions)
        {
            return new Intake(policy, lsn, 0, Memtable, null, IsNew: false);
        }

        Catalog.Reach(at.Packed);
        Memtable.Stamp(lsn, at.Packed);
        return new Intake(policy, lsn, at.Packed, Memtable, null, IsNew: false);
    }

    private void Begin(byte kind, HybridTime at, Policy? policy, IReadOnlyList<SchemaRecord>? schema)
    {
        _head.Clear();
        if (parts.Options.Hold is { IsOn: true } hold && schema is not null)
        {
            new ArchiveNote(hold.NowMs, policy?.Database.Name ?? "", policy?.Settings.Name ?? "", schema).Write(_head);
        }

        _head.Byte(kind);
        at.Write(_head);
        if (policy is not null)
        {
            _head.UInt32(policy.Number);
        }
    }

    private bool TryReplayChanges(ref ByteReader reader, ulong lsn)
    {
        // There may be one for each retention policy. Each takes a byte at least: a count beyond what is there is no count.
        for (var count = reader.Count(reader.Remaining); count > 0 && !reader.Failed; count--)
        {
            var change = new ByteReader(reader.Bytes(int.MaxValue));
            if (CatalogRecord.TryRead(ref change) is not { } known
                || (known is CatalogRecord.Agree { Record.IsOfQuery: false } && Catalog.Agreed is null))
            {
                return false;
            }

            Apply(known, lsn);
        }

        return reader.Ended;
    }
}
