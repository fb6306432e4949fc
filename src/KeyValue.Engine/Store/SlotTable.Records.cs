using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Collects effects into a record under the slot's lock. The log's lock is taken only to append it.</summary>
internal sealed partial class SlotTable
{
    private EffectWriter? _record;
    private byte _openRecords;

    /// <summary>Groups the effects up to <see cref="EndRecord"/> into one record, instead of one each. The caller holds
    /// the slot's lock until then. Calls may nest.</summary>
    internal void BeginRecord() => _openRecords++;

    /// <summary>Appends the record if there was an effect, which sets <see cref="LastLsn"/>.</summary>
    internal void EndRecord()
    {
        _openRecords--;
        End();
    }

    /// <summary>The effects that are not in the log yet; null if there are none.</summary>
    internal EffectWriter? OpenRecord => _record;

    /// <summary>The open record was appended at this LSN.</summary>
    internal void Recorded(ulong lsn)
    {
        DropOpenRecord();
        LastLsn = lsn;
    }

    /// <summary>The caller has taken over its effects.</summary>
    internal void DropOpenRecord()
    {
        _record!.Return();
        _record = null;
    }

    private EffectWriter? BeginEffect(EffectKind kind, ReadOnlySpan<byte> key)
    {
        if (_owner.Log is not { IsFollowing: false } log || _isImporting)
        {
            return null;
        }

        if (_record?.Length > log.SplitBytes)
        {
            if (_owner.Locks.HasOpenMove(this))
            {
                _owner.Locks.CommitMoves();
            }

            Append(_record);
        }

        var record = _record ??= EffectWriter.Rent();
        record.Begin(_slot, kind, key);
        return record;
    }

    private void End()
    {
        if (_openRecords == 0 && _record is { } record)
        {
            Append(record);
        }
    }

    private void Append(EffectWriter record) => Recorded(_owner.Log!.Record(record.Written));
}
