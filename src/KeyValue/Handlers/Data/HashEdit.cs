using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The hash at argument 1 of a write. The key need not exist; expired fields count as absent.</summary>
internal struct HashEdit
{
    private CommandContext _context;
    private SlotTable _table;

    /// <summary>Null until the key is created. Empty once the key was removed with its last field.</summary>
    private HashValue? _hash;

    public readonly bool Exists => _hash is { Count: > 0 };

    /// <summary>False after replying WRONGTYPE.</summary>
    public static bool TryOpen(CommandContext context, out HashEdit edit) => TryOpen(context, context.Find(), out edit);

    /// <summary>The same, for a command that has looked the key up.</summary>
    public static bool TryOpen(CommandContext context, KeyEntry entry, out HashEdit edit)
    {
        edit = new HashEdit { _context = context, _table = context.Table(), _hash = entry.Hash };

        // Each write removes a few expired fields, so that writers cannot outrun the expiry cycle.
        if (edit._hash is { HasExpiries: true } hash && edit._table.ExpireFields(hash, context.NowMs) > 0
            && !edit.Exists)
        {
            edit._hash = null;
        }

        return context.IsHashOrNone(entry);
    }

    public readonly bool Contains(ReadOnlySpan<byte> field) => TryGet(field, out _, out _);

    /// <summary>An absent field has no expiry.</summary>
    public readonly bool TryGet(ReadOnlySpan<byte> field, out ReadOnlySpan<byte> value, out long expireAtMs)
    {
        value = default;
        expireAtMs = Entry.NoExpiry;
        return _hash is { } hash && hash.TryGet(field, _context.ExpiredByMs(), out value, out expireAtMs);
    }

    /// <summary>True if the field is new. A command that sets fields removes none.</summary>
    public bool Set(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, long expireAtMs = Entry.NoExpiry)
    {
        var hadExpired = HasExpired(field);
        if (hadExpired)
        {
            _context.Store.FieldsExpired(1);
        }

        var created = _table.SetField(_context[1], _hash, field, value, expireAtMs);
        _hash ??= _table.Look(_context[1], _context.NowMs).Hash;
        return created || hadExpired;
    }

    /// <summary>False if there was no such field.</summary>
    public readonly bool Remove(ReadOnlySpan<byte> field) =>
        Exists && !HasExpired(field) && _table.RemoveField(_hash!.Value, field);

    /// <summary>Sets or clears the expiry of an existing field. A time in the past removes the field.</summary>
    public readonly void SetExpiry(ReadOnlySpan<byte> field, long expireAtMs)
    {
        if (expireAtMs > _context.ExpiredByMs())
        {
            _table.SetFieldExpiry(_hash!.Value, field, expireAtMs);
        }
        else if (Remove(field))
        {
            _context.Store.FieldsExpired(1);
        }
    }

    public readonly void Notify(ReadOnlySpan<byte> name) => _context.Notify(KeyEvents.Hash, name, _context[1]);

    /// <summary>As <see cref="Notify"/>, and <c>del</c> follows if the key is gone.</summary>
    public readonly void NotifyRemoval(ReadOnlySpan<byte> name) =>
        _table.NotifyRemoval(KeyEvents.Hash, name, _context[1]);

    /// <summary>Raises the event for calls of <see cref="SetExpiry"/> with this time.</summary>
    public readonly void NotifyExpiry(long expireAtMs) => NotifyRemoval(
        expireAtMs <= _context.ExpiredByMs() ? "hexpired"u8
        : expireAtMs == Entry.NoExpiry ? "hpersist"u8
        : "hexpire"u8);

    private readonly bool HasExpired(ReadOnlySpan<byte> field) =>
        _hash is { HasExpiries: true } hash && hash.ExpiryOf(field) <= _context.ExpiredByMs();
}
