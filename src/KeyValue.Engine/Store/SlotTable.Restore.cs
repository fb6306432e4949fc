using Trefoil.KeyValue.Effects;
using Trefoil.KeyValue.Encodings;
using Trefoil.KeyValue.Memory;
using Trefoil.KeyValue.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Store;

/// <summary>Whole values from elsewhere: RESTORE, snapshots, the log.</summary>
public sealed partial class SlotTable
{
    /// <summary>
    /// Takes over an entry that carries its key and expiry, in the place of whatever the key held. <paramref name="typeAndBody"/> is its RDB form
    /// (<see cref="ValueCodec.Read"/>), which is what is recorded; it may be empty while nothing is.
    /// </summary>
    internal void Restore(Entry entry, ReadOnlySpan<byte> typeAndBody)
    {
        var key = entry.Key;
        _owner.RaiseSnapshotVersion(ValueCodec.VersionOf(entry));
        Record(EffectKind.Restore, key, entry.ExpireAtMs, typeAndBody);
        var hash = KeyHash.Of(key);
        Put(hash, _index.Find(hash, key), entry);

        // It is another value, not a newer one of the same: how often the old one was used says nothing.
        entry.Clock = _owner.Clock.Initial;
    }

    /// <summary>
    /// Restores every key of <paramref name="other"/>, which is nobody's afterwards, each as one record.
    /// </summary>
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
