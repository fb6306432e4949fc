using Trefoil.KeyValue.Memory;

namespace Trefoil.KeyValue.Store;

/// <summary>Taking over what another store holds.</summary>
public sealed partial class SlotTable
{
    /// <summary>The slot that this table is of.</summary>
    internal int Slot => _slot;

    /// <summary>Takes keys, expiries and LSN of <paramref name="other"/>, which is of the same slot and nobody's afterwards, in the place of its own.</summary>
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

    /// <summary>Empties the table, unrecorded. The caller owns the entries.</summary>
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
