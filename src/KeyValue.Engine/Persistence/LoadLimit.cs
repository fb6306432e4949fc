using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Keeps a store within the process's memory during loading, by dropping whole slots.</summary>
/// <remarks>Single keys cannot be dropped, because a later record would rebuild part of one. The caller decides
/// afterwards whether a store with dropped slots is usable. Each slot is used by one thread at a time.</remarks>
internal sealed class LoadLimit(Keyspace keys, long maxBytes)
{
    private readonly bool[] _dropped = new bool[Tables.Count];
    private volatile bool _isExceeded;

    public bool IsExceeded => _isExceeded;

    /// <summary>Call before loading anything into a slot. True if the slot is dropped.</summary>
    public bool Skips(int slot)
    {
        // Once over, aim for half, which leaves room for the records that follow.
        if (!_dropped[slot] && slot != Tables.Catalog && keys.Bytes > (_isExceeded ? maxBytes / 2 : maxBytes))
        {
            Drop(slot);
        }

        return _dropped[slot];
    }

    public void Drop(int slot)
    {
        (_dropped[slot], _isExceeded) = (true, true);
        keys.ExistingTable(slot)?.Clear();
    }

    /// <summary>Logs the dropped slots as emptied, so that no later start brings their old keys back.</summary>
    /// <returns>How many slots were dropped.</returns>
    public int Record(Wal wal)
    {
        var (effects, slots) = (new EffectWriter(), Enumerable.Range(0, Tables.Count).Where(Skips).ToList());
        foreach (var slot in slots)
        {
            keys.Table(slot).LastLsn = wal.NextLsn;
            effects.Begin(slot, EffectKind.ClearSlot, default);
            wal.Append(effects.Written);
            effects.Clear();
        }

        wal.Commit(sync: true);
        return slots.Count;
    }
}
