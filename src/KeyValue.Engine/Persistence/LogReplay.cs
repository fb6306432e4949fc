using System.Buffers.Binary;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Applies WAL records as they are read: in order within a slot, in parallel across slots.</summary>
internal sealed class LogReplay(Keyspace keys, ReplayWorkers workers, SnapshotLoad snapshot, LoadLimit? limit)
{
    private const int BatchBytes = 256 << 10;
    private const int HeaderBytes = sizeof(ulong) + sizeof(int);

    private readonly ByteWriter?[] _batches = new ByteWriter?[workers.Count];
    private readonly Lock _refusing = new();
    private (ulong Lsn, string What)? _refused;

    /// <summary>The epochs of the snapshot and of the records visited so far.</summary>
    public EpochHistory History { get; private set; } = snapshot.History;

    /// <summary>Only effects on these keys are applied; null for all.</summary>
    public KeySelection? Only { get; init; }

    public long Records { get; private set; }

    /// <summary>At least one record changed keys, as opposed to only beginning an epoch.</summary>
    public bool HasChanges { get; private set; }

    /// <summary>The first record begins an epoch that no other replica shares.</summary>
    public bool BeginsWithOwnEpoch { get; private set; }

    public long Bytes { get; private set; }

    /// <summary>Why the log cannot be used, once <see cref="Finish"/> has returned; null if it can.</summary>
    public string? Refusal => _refused is var (lsn, what)
        ? UnknownFormat.Refusal(
            $"{KeyStorageOptions.LogDirectory}: the record at LSN {lsn} is from a newer version and has {what}")
        : null;

    public void Visit(WalStep step, ulong lsn, ReadOnlySpan<byte> record)
    {
        // A reset means that a snapshot covers what came before; a truncation does not occur in this log.
        if (step != WalStep.Record)
        {
            return;
        }

        Records++;
        Bytes += record.Length;
        if (EpochRecord.TryRead(record, out var cluster, out var epoch))
        {
            BeginsWithOwnEpoch |= Records == 1 && epoch == 0;
            History = lsn > snapshot.Lsn ? KeyLog.After(History, cluster, epoch, lsn) : History;
            return;
        }

        HasChanges = true;
        if (RecordParts.HasMoves(record))
        {
            ApplyMoves(lsn, record);
            return;
        }

        foreach (var part in new RecordParts(record))
        {
            if (Only is null)
            {
                Post(lsn, part);
            }
            else if (Only.Narrow(part) is { IsEmpty: false } narrowed)
            {
                Post(lsn, narrowed);
            }
        }
    }

    /// <summary>A move joins the tables of two workers, so its record is a barrier.</summary>
    private void ApplyMoves(ulong lsn, ReadOnlySpan<byte> record)
    {
        if (lsn <= snapshot.Lsn)
        {
            return;
        }

        Finish();
        foreach (var part in new RecordParts(record))
        {
            var wanted = Only is null ? part : Only.Narrow(part);
            var isUnwanted = wanted.IsEmpty && !part.IsEmpty;
            if (!isUnwanted)
            {
                ApplyPart(lsn, wanted);
            }
        }

        MoveReplay.Finish(keys, lsn, record);
    }

    private void ApplyPart(ulong lsn, ReadOnlySpan<byte> part)
    {
        var isMove = KeyMove.TryRead(part, out var move);
        var isDropped = IsDropped(RecordParts.TableOf(part));

        // Later records would rebuild a part of a value that never arrived, so its new table is dropped too.
        var dropsTarget = isMove && (isDropped || IsDropped(move.To)) && keys.Table(move.To).LastLsn < lsn;
        if (!isDropped && !MoveReplay.ApplyPart(keys, lsn, part, out var effect))
        {
            Refuse(lsn, effect.Place);
        }

        if (dropsTarget)
        {
            limit!.Drop(move.To);
        }
    }

    private bool IsDropped(int table) => table < Tables.Count && limit?.Skips(table) == true;

    private void Post(ulong lsn, ReadOnlySpan<byte> record)
    {
        var slot = RecordParts.TableOf(record);
        if (slot >= Tables.Count)
        {
            // This record affects all slots, so it is a barrier between earlier and later records.
            Finish();
            Apply(lsn, record);
            return;
        }

        var worker = slot % workers.Count;
        var batch = _batches[worker] ??= new ByteWriter(BatchBytes + record.Length + HeaderBytes);
        batch.UInt64(lsn);
        batch.UInt32((uint)record.Length);
        batch.Raw(record);
        if (batch.Length >= BatchBytes)
        {
            Post(worker, workers.Post);
        }
    }

    /// <summary>Returns once every record visited so far is applied.</summary>
    public void Finish()
    {
        for (var worker = 0; worker < workers.Count; worker++)
        {
            Post(worker, workers.PostLast);
        }

        workers.Drain();
    }

    private void Post(int worker, Action<int, Action> post)
    {
        if (_batches[worker] is { } batch)
        {
            _batches[worker] = null;
            post(worker, () => Apply(batch.Written));
        }
    }

    private void Apply(ReadOnlySpan<byte> batch)
    {
        while (batch.Length > 0)
        {
            var length = BinaryPrimitives.ReadInt32LittleEndian(batch[sizeof(ulong)..]);
            if (!IsDropped(BinaryPrimitives.ReadUInt16LittleEndian(batch[HeaderBytes..])))
            {
                Apply(BinaryPrimitives.ReadUInt64LittleEndian(batch), batch.Slice(HeaderBytes, length));
            }

            batch = batch[(HeaderBytes + length)..];
        }
    }

    private void Apply(ulong lsn, ReadOnlySpan<byte> record)
    {
        if (!keys.Apply(lsn, record, out var effect))
        {
            Refuse(lsn, effect.Place);
        }
    }

    /// <summary>Keeps the earliest failure, which may have caused the later ones.</summary>
    private void Refuse(ulong lsn, string what)
    {
        lock (_refusing)
        {
            _refused = _refused?.Lsn < lsn ? _refused : (lsn, what);
        }
    }
}
