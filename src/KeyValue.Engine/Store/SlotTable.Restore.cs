using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Loading whole values from RESTORE, snapshots and the log.</summary>
internal sealed partial class SlotTable
{
    /// <summary>Takes ownership of an entry with its key and expiry, replacing the key's value.
    /// <paramref name="typeAndBody"/> is the RDB form to log (<see cref="ValueCodec.Read"/>); it may be empty while
    /// logging is off.</summary>
    internal void Restore(Entry entry, ReadOnlySpan<byte> typeAndBody)
    {
        var key = entry.Key;
        _owner.RaiseSnapshotVersion(ValueCodec.VersionOf(entry));
        Record(EffectKind.Restore, key, entry.ExpireAtMs, typeAndBody);
        var hash = KeyHash.Of(key);
        Put(hash, _index.Find(hash, key), entry);

        // This is an unrelated value, not an update, so the old one's access history does not apply.
        entry.Clock = _owner.Clock.Initial;
    }

    /// <summary>Restores each key of <paramref name="other"/> as one record, consuming that table.</summary>
    internal void RestoreAll(SlotTable other)
    {
        using var value = new RdbWriter();
        foreach (var entry in other.DetachAll())
        {
            value.Clear();
            value.Byte(ValueCodec.TypeOf(new KeyEntry(entry)));
            ValueCodec.WriteBody(value, new KeyEntry(entry));
            Restore(entry, value.Written);
            if (_owner.Log is { WaitingBytes: > 1 << 20 } log)
            {
                log.Commit();
            }
        }
    }

    private bool ApplyRestore(ref EffectReader effect)
    {
        var expireAtMs = effect.Number();
        var typeAndBody = effect.Bytes();
        if (ValueCodec.Read(typeAndBody, effect.Key, expireAtMs, limits: _owner.Packing) is not { } entry)
        {
            return false;
        }

        Restore(entry, typeAndBody);
        return true;
    }
}
