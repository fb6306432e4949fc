using Trefoil.KeyValue.Engine.Effects;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Every mutator logs its effect; <see cref="Apply"/> replays it.</summary>
internal sealed partial class SlotTable
{
    /// <summary>LSN of the newest record that touched this slot. Replies that depend on it wait for it.</summary>
    public ulong LastLsn { get; internal set; }

    /// <summary>Applies one logged effect; false if this version does not know its kind. An effect without a target
    /// (such as a field of a hash that a later snapshot no longer has) does nothing.</summary>
    internal bool Apply(ref EffectReader effect)
    {
        switch (effect.Kind)
        {
            case EffectKind.SetString:
                var expireAtMs = effect.Number();
                SetString(effect.Key, effect.Bytes(), expireAtMs);
                return true;
            case EffectKind.SetInteger:
                expireAtMs = effect.Number();
                SetInteger(effect.Key, effect.Number(), expireAtMs);
                return true;
            case EffectKind.WriteRange:
                return ApplyWriteRange(ref effect);
            case EffectKind.SetExpiry:
                SetExpiry(effect.Key, effect.Number(), Replay);
                return true;
            case EffectKind.Remove:
                Remove(effect.Key, Replay);
                return true;
            case EffectKind.Restore:
                return ApplyRestore(ref effect);
            case EffectKind.ClearSlot:
                RemoveAll();
                return true;
            case EffectKind.Rename:
                Rename(effect.Key, effect.Bytes(), Replay);
                return true;
            case EffectKind.Copy:
                Copy(effect.Bytes(), effect.Key, Replay);
                return true;
            default:
                return effect.Kind switch
                {
                    < EffectKind.PushHead => ApplyToHash(ref effect),
                    < EffectKind.AddMember => ApplyToList(ref effect),
                    < EffectKind.SetScore => ApplyToSet(ref effect),
                    < EffectKind.AddEntry => ApplyToSortedSet(ref effect),
                    _ => ApplyToStream(effect.Kind, effect.Key, effect.Bytes()),
                };
        }
    }

    /// <summary>Takes ownership of a snapshot's entry as is, replacing any with the same key. Sets its access clock if
    /// the snapshot had one.</summary>
    internal void Load(Entry entry, uint? clock)
    {
        var key = entry.Key;
        var hash = KeyHash.Of(key);
        Put(hash, _index.Find(hash, key), entry);
        entry.Clock = clock ?? _owner.Clock.Initial;
    }

    private bool ApplyWriteRange(ref EffectReader effect)
    {
        var offset = effect.Number();
        var bytes = effect.Bytes();
        if (offset < 0 || offset > Array.MaxLength - bytes.Length
            || Find(effect.Key, Replay) is { Exists: true, IsString: false })
        {
            return false;
        }

        WriteRange(effect.Key, (int)offset, bytes, Replay);
        return true;
    }

    private bool ApplyToHash(ref EffectReader effect)
    {
        var hash = Find(effect.Key, Replay).Hash;
        switch (effect.Kind)
        {
            case EffectKind.SetField:
                var field = effect.Bytes();
                SetField(effect.Key, hash, field, effect.Bytes());
                return true;
            case EffectKind.SetExpiringField:
                var expireAtMs = effect.Number();
                field = effect.Bytes();
                SetField(effect.Key, hash, field, effect.Bytes(), expireAtMs);
                return true;
            case EffectKind.SetFieldExpiry:
                expireAtMs = effect.Number();
                field = effect.Bytes();
                if (hash?.TryGet(field, Replay, out _) == true)
                {
                    SetFieldExpiry(hash.Value, field, expireAtMs);
                }

                return true;
            case EffectKind.RemoveField:
                field = effect.Bytes();
                _ = hash is not null && RemoveField(hash.Value, field);
                return true;
            default:
                return false;
        }
    }

    /// <summary>The time used during replay. No key expires, because expirations are in the log.</summary>
    private const long Replay = long.MinValue;

    private void Record(EffectKind kind, ReadOnlySpan<byte> key)
    {
        if (Begin(kind, key) is not null)
        {
            End();
        }
    }

    private void Record(EffectKind kind, ReadOnlySpan<byte> key, long number)
    {
        if (Begin(kind, key) is { } effect)
        {
            effect.Number(number);
            End();
        }
    }

    private void Record(EffectKind kind, ReadOnlySpan<byte> key, long number, long second)
    {
        if (Begin(kind, key) is { } effect)
        {
            effect.Number(number);
            effect.Number(second);
            End();
        }
    }

    private void Record(EffectKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes)
    {
        if (Begin(kind, key) is { } effect)
        {
            effect.Bytes(bytes);
            End();
        }
    }

    private void Record(EffectKind kind, ReadOnlySpan<byte> key, long number, ReadOnlySpan<byte> bytes)
    {
        if (Begin(kind, key) is { } effect)
        {
            effect.Number(number);
            effect.Bytes(bytes);
            End();
        }
    }

    private void Record(EffectKind kind, ReadOnlySpan<byte> key, ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> second)
    {
        if (Begin(kind, key) is { } effect)
        {
            effect.Bytes(bytes);
            effect.Bytes(second);
            End();
        }
    }

    /// <summary>The writer for the effect's arguments, or null if logging is off. Finish with <c>End</c>.</summary>
    private EffectWriter? Begin(EffectKind kind, ReadOnlySpan<byte> key)
    {
        Changed(key);
        return BeginEffect(kind, key);
    }

    /// <summary>Notifies the slot's readers and the clients that watch, wait for or track the key.</summary>
    private void Changed(ReadOnlySpan<byte> key)
    {
        Readers?.Changing(key);
        if (_watches is not null)
        {
            BreakWatches(key);
        }

        _waits?.Changed(key);
        Tracking?.Changed(key, Database);
    }

    /// <summary>The number by which clients select the database of this table.</summary>
    private int Database => _owner.Layout.Logical(Tables.DatabaseOf(_slot));

    /// <summary>Null also if the keys of this table are not for this node's clients.</summary>
    private IKeyObserver? Tracking =>
        _owner.Tracking is { } tracking && _slot != Tables.Catalog && !_owner.IsHidden(_slot) ? tracking : null;
}
