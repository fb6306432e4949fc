using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Taking over another store's contents.</summary>
internal sealed partial class SlotTable
{
    internal int Slot => _slot;

    /// <summary>Replaces this table's keys, expiries and LSN with those of <paramref name="other"/>, a table of the
    /// same slot that must not be used afterwards.</summary>
    internal void Become(SlotTable other)
    {
        AbortWatches();
        Recheck();
        ForgetExpiries();
        ForgetFieldSchedule();
        _owner.CountChanged(_slot, other._index.Count - _index.Count);
        RetireAll();
        (_index, _expiries) = (other._index, other._expiries);
        (Bytes, ExpiringCount, LastLsn) = (other.Bytes, other.ExpiringCount, other.LastLsn);
        (_fieldSchedule, other._fieldSchedule) = (other._fieldSchedule, default);
        _owner.VolatileHashesChanged(_slot, VolatileHashCount);
        other._owner.VolatileHashesChanged(_slot, -VolatileHashCount);
        PublishNextExpiry();
        other._owner.CountChanged(_slot, -_index.Count);
        (other._index, other._expiries, other.Bytes, other.ExpiringCount) = (default, null, 0, 0);
    }

    /// <summary>Gives these keys the values that they have in <paramref name="other"/>, or none. They leave that table.</summary>
    internal void TakeOver(SlotTable other, IEnumerable<byte[]> keys)
    {
        foreach (var key in keys)
        {
            Remove(key, Replay);
            if (other._index.Find(key) is { Found: true } found)
            {
                Restore(other.Detach(found), default);
            }
        }
    }

    /// <summary>Empties the table without logging. The caller owns the entries.</summary>
    internal List<Entry> DetachAll()
    {
        var entries = new List<Entry>(Count);
        foreach (var entry in _index)
        {
            entries.Add(entry);
        }

        _owner.CountChanged(_slot, -Count);
        _index.Free();
        Clear();
        return entries;
    }
}
