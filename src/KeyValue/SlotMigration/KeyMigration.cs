using System.Buffers.Binary;
using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Log;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;

namespace Trefoil.KeyValue.SlotMigration;

/// <summary>Adapts the keyspace and its WAL to the migration core.</summary>
/// <remarks>Only the core's driver thread calls it, concurrently with commands, and may wait for a slot's lock. A disk
/// failure ends the process. It uses the server's view, so a topology must reach that before the core.</remarks>
internal sealed class KeyMigration : IMigratingSlots, IDisposable
{
    /// <summary>WAL bytes scanned before yielding to writers.</summary>
    private const int LookBytes = 64 << 10;

    /// <summary>More than monitoring and health checks send.</summary>
    private const int BusyCommandsPerSecond = 200;

    private const int RecordHeader = sizeof(ushort);
    private const ushort AllSlots = ushort.MaxValue;

    private readonly KeyValueServer _server;
    private readonly Keyspace _keys;
    private readonly KeyLog _log;
    private readonly SlotCopy _copy = new();
    private readonly ByteWriter _slice = new();
    private readonly SlotImport _import;
    private readonly SortedSet<MigrationId> _reading = [];
    private readonly Dictionary<MigrationId, SlotExport> _exports = [];
    private long _flushes;

    /// <summary>Wraps the store of <paramref name="server"/>, which needs a <see cref="KeyStorage"/>.</summary>
    public KeyMigration(KeyValueServer server)
    {
        var storage = server.Storage ?? throw new ArgumentException("Without a storage there is no log.", nameof(server));
        (_server, _keys, _log) = (server, server.Store, storage.Log);
        _import = new SlotImport(server.Member, server.Memory);
        _flushes = _keys.Flushes;
    }

    /// <inheritdoc/>
    public ulong LastLsn => _log.CommittedLsn;

    bool IMigratingSlots.IsBusy => _server.Statistics.CommandsPerSecond >= BusyCommandsPerSecond;

    /// <inheritdoc/>
    public bool StartReading(MigrationId id)
    {
        if (!_reading.Contains(id) && !_log.BeginReading())
        {
            return false;
        }

        // Earlier records that have not reached the kernel yet were not retained for readers.
        Commit();
        _reading.Add(id);
        return true;
    }

    /// <inheritdoc/>
    public void StopReading(MigrationId id)
    {
        EndExport(id);
        if (_reading.Remove(id))
        {
            _log.EndReading();
        }
    }

    /// <inheritdoc/>
    public ulong CopySlot(int slot, ByteWriter target)
    {
        using var export = new SlotExport(_keys.Table(slot), _copy, _slice, _log.BacklogLimit);
        while (export.Write(target))
        {
        }

        return export.Lsn;
    }

    ulong? IMigratingSlots.CopySlice(MigrationId id, int slot, ByteWriter target) => CopySlice(id, slot, target);

    ulong IMigratingSlots.Synced(ulong lsn) =>
        _log.DurableLsn >= lsn || _log.MakeDurable() ? lsn : Math.Min(lsn, _log.DurableLsn);

    void IMigratingSlots.CopyShared(ByteWriter target) => LibraryCopy.Write(_keys, _copy, target);

    internal ulong? CopySlice(MigrationId id, int slot, ByteWriter target)
    {
        if (!_exports.TryGetValue(id, out var export))
        {
            _exports[id] = export = new SlotExport(_keys.Table(slot), _copy, _slice, _log.BacklogLimit);
        }

        if (export.Write(target))
        {
            return null;
        }

        EndExport(id);
        return export.Lsn;
    }

    /// <inheritdoc/>
    public bool Read(ref ulong nextLsn, IReadOnlyList<SlotRange> ranges, Func<int, ulong> copiedTo, int maxBytes, ByteWriter target)
    {
        var export = _exports.Values.FirstOrDefault(export => ranges.Contains(export.Slot));
        for (var (start, last) = (target.Length, LastLsn); nextLsn <= last && target.Length - start < maxBytes;)
        {
            var bytes = Math.Min(LookBytes, maxBytes - (target.Length - start));
            if (!_log.Visit(ref nextLsn, bytes, (lsn, record) => Take(lsn, record, ranges, copiedTo, export, target))
                || export is { IsOverrun: true })
            {
                return false;
            }
        }

        return true;
    }

    /// <inheritdoc/>
    public ulong? Freeze(IReadOnlyList<SlotRange> ranges) => _server.Holds.TryFreeze(ranges) ? Commit() : null;

    /// <inheritdoc/>
    /// <remarks>Notifies clients that wait for a key or for messages of a slot that moved to another node.</remarks>
    public void Thaw(IReadOnlyList<SlotRange> ranges)
    {
        var view = _server.Member.View;
        _server.Holds.Thaw(ranges);
        _server.Blocked.DropMoved();
        _server.PubSub.DropMoved(view);
    }

    /// <inheritdoc/>
    public ulong Clear(IReadOnlyList<SlotRange> ranges)
    {
        _import.Empty(ranges);
        return Commit();
    }

    /// <inheritdoc/>
    public string? BeginImport(IReadOnlyList<SlotRange> ranges, bool mayHoldKeys)
    {
        // From here on nothing in these slots expires, because the view that the core has seen hides them.
        _ = _server.Member.View;
        if (mayHoldKeys)
        {
            _import.Empty(ranges);
            return null;
        }

        foreach (var slot in ranges.Slots())
        {
            if (_keys.CountIn(slot) > 0)
            {
                return $"ERR Slot {slot} holds keys at the target, which does not own it: remove them there, or see CLUSTER GETSLOTMIGRATIONS";
            }
        }

        return null;
    }

    /// <inheritdoc/>
    public string? Apply(ReadOnlySpan<byte> record)
    {
        try
        {
            return _import.Apply(record);
        }
        catch (IOException failure)
        {
            _server.DiskFailed(failure);
            throw;
        }
    }

    /// <inheritdoc/>
    public ulong Commit()
    {
        try
        {
            _log.CommitAll();
            return _log.CommittedLsn;
        }
        catch (IOException failure)
        {
            _server.DiskFailed(failure);
            throw;
        }
    }

    /// <inheritdoc/>
    public void Park(IReadOnlyList<SlotRange> ranges, bool on) => _server.Holds.Park(ranges, on);

    /// <inheritdoc/>
    public bool TakeFlushed()
    {
        var flushes = _keys.Flushes;
        var wasFlushed = flushes != _flushes;
        _flushes = flushes;
        return wasFlushed;
    }

    /// <summary>Drops all freezes, parked slots and WAL readers when the node's identity and core change.</summary>
    public void Forget()
    {
        _server.Holds.ReleaseAll();
        EndReading();
    }

    /// <summary>The core must not be called afterwards. Frozen slots stay frozen, because a stopping process must not
    /// serve slots that it promised not to change.</summary>
    public void Dispose()
    {
        EndReading();
        _copy.Dispose();
    }

    private void EndReading()
    {
        foreach (var id in _reading.ToArray())
        {
            StopReading(id);
        }
    }

    private void EndExport(MigrationId id)
    {
        if (_exports.Remove(id, out var export))
        {
            export.Dispose();
        }
    }

    private void Take(
        ulong lsn, ReadOnlySpan<byte> record, IReadOnlyList<SlotRange> ranges, Func<int, ulong> copiedTo,
        SlotExport? export, ByteWriter target)
    {
        record = RecordNote.Strip(record);
        var slot = BinaryPrimitives.ReadUInt16LittleEndian(record);
        if (slot == AllSlots && record.Length == RecordHeader)
        {
            foreach (var each in ranges.Slots())
            {
                if (TargetOf(each) is { } frames)
                {
                    _copy.WriteEmpty(each, frames);
                }
            }
        }
        else if (RecordParts.Spans(record))
        {
            // Written by a script that began before the cluster became sharded.
            foreach (var part in new RecordParts(record))
            {
                Take(lsn, part, ranges, copiedTo, export, target);
            }
        }
        else if (slot < HashSlot.Count && ranges.Contains(slot) && TargetOf(slot) is { } frames)
        {
            frames.UInt32((uint)record.Length);
            frames.Raw(record);
        }

        ByteWriter? TargetOf(int of) => of == export?.Slot ? export.Hold(lsn) : copiedTo(of) < lsn ? target : null;
    }
}
