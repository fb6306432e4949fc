using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary><c>CommandContext</c> helpers shared by the data handlers.</summary>
internal static class DataContext
{
    /// <summary>The table of the command's first key; its lock is held.</summary>
    public static SlotTable Table(this CommandContext context) => context.Store.Table(context.Slot);

    /// <summary>The locked table of the key at an argument. A multi-key command calls this for each key.</summary>
    public static SlotTable Table(this CommandContext context, int index) =>
        context.SpansSlots ? context.TableIn(context.Client.Database, context[index]) : context.Table();

    /// <summary>Joins the table of any key of a database; needs <see cref="CommandContext.Locks"/>.</summary>
    public static SlotTable TableIn(this CommandContext context, int database, ReadOnlySpan<byte> key)
    {
        var table = context.Locks!.Join(context.Store.SlotOf(database, key));
        table.IsUntouched = context.Table().IsUntouched;
        return table;
    }

    /// <summary>Looks up the key at an argument for writing.</summary>
    public static KeyEntry Find(this CommandContext context, int index = 1) =>
        context.Table(index).FindHashed(context.HashOf(index), context[index], context.NowMs);

    /// <summary>Looks up the key at an argument for reading, and counts the hit or miss.</summary>
    public static KeyEntry Read(this CommandContext context, int index = 1) =>
        context.Table(index).ReadHashed(context.HashOf(index), context[index], context.NowMs);

    /// <summary>Looks up the key at argument 1 without recording an access. Counts the hit or miss.</summary>
    public static KeyEntry Peek(this CommandContext context) => context.Table().Peek(context[1], context.NowMs);

    /// <summary>The command is not part of a transaction or script.</summary>
    public static bool IsAlone(this CommandContext context) => context.Client.Running is null && !context.IsNested;

    /// <summary>Stores a string at an argument's key, as SET does, and raises <c>set</c>.</summary>
    /// <remarks><paramref name="looked"/>: the command already looked up the key, which counted the access.</remarks>
    public static void Assign(
        this CommandContext context, int index, ReadOnlySpan<byte> value, long expireAtMs, bool looked = false)
    {
        var table = context.Table(index);
        var key = context[index];
        if (context.Store.Events != 0)
        {
            // Overwriting ignores the expiry, but subscribers must be notified that the old key expired.
            table.Look(key, context.NowMs);
        }

        table.SetHashed(context.HashOf(index), key, value, expireAtMs, looked);
        context.Notify(KeyEvents.String, "set"u8, key);
    }

    /// <summary>Whether this expiry removes a key at once. In import mode, the source decides that.</summary>
    public static bool HasPassed(this CommandContext context, long expireAtMs) =>
        expireAtMs <= context.NowMs && !(context.Store.IsInImportMode && expireAtMs > 0);

    /// <summary>Listings omit keys that expire by this time. An import source sees all keys.</summary>
    public static long ListingMs(this CommandContext context) =>
        context.Client.IsImportSource && context.Store.IsInImportMode ? 0 : context.NowMs;

    /// <summary>Sets or removes the expiry of the existing key at argument 1. The time may be in the past.</summary>
    public static void ChangeExpiry(this CommandContext context, long expireAtMs)
    {
        if (context.HasPassed(expireAtMs))
        {
            context.Table().ExpireNow(context[1], context.NowMs);
            return;
        }

        context.Table().SetExpiry(context[1], expireAtMs, context.NowMs);
        context.Notify(KeyEvents.Generic, expireAtMs == Entry.NoExpiry ? "persist"u8 : "expire"u8, context[1]);
    }

    /// <summary>Removes the key at an argument and raises <c>del</c>; false if there was none.</summary>
    public static bool Delete(this CommandContext context, int index)
    {
        var existed = context.Table(index).Remove(context[index], context.NowMs);
        if (existed)
        {
            context.Notify(KeyEvents.Generic, "del"u8, context[index]);
        }

        return existed;
    }

    /// <summary>Clears the key at an argument to store a result, which raises event <paramref name="name"/>.</summary>
    public static StoredResult StoreAt(this CommandContext context, int index, KeyEvents kind, ReadOnlySpan<byte> name) =>
        new(context.Table(index), context[index], context.NowMs, kind, name);

    /// <summary>Parses an integer argument, or replies with an error.</summary>
    public static bool TryInteger(this CommandContext context, int index, out long value)
    {
        if (IntegerText.TryParse(context[index], out value))
        {
            return true;
        }

        context.Reply.Error(DataErrors.NotInteger);
        return false;
    }

    /// <summary>True if the key is a string or absent; otherwise replies WRONGTYPE.</summary>
    public static bool IsStringOrNone(this CommandContext context, KeyEntry entry)
    {
        if (!entry.Exists || entry.IsString)
        {
            return true;
        }

        context.Reply.Error(DataErrors.WrongType);
        return false;
    }

    /// <summary>True if the key is a hash or absent; otherwise replies WRONGTYPE.</summary>
    public static bool IsHashOrNone(this CommandContext context, KeyEntry entry)
    {
        if (!entry.Exists || entry.Hash is not null)
        {
            return true;
        }

        context.Reply.Error(DataErrors.WrongType);
        return false;
    }

    /// <summary>Looks up a key's typed value for writing (null if absent). False after replying WRONGTYPE.</summary>
    public static bool TryFind<T>(this CommandContext context, int index, out T? value)
        where T : struct, IKeyedValue<T> => TryValue(context, context.Find(index), out value);

    /// <summary>Like <see cref="TryFind"/>, for reading. Counts the hit or miss.</summary>
    public static bool TryRead<T>(this CommandContext context, int index, out T? value)
        where T : struct, IKeyedValue<T> => TryValue(context, context.Read(index), out value);

    /// <summary>Parses a bounded integer argument. Replies <paramref name="error"/> on any failure.</summary>
    public static bool TryInteger(this CommandContext context, int index, long smallest, out long value, ReadOnlySpan<byte> error)
    {
        if (IntegerText.TryParse(context[index], out value) && value >= smallest)
        {
            return true;
        }

        context.Reply.Error(error);
        return false;
    }

    /// <summary>Parses a signed count other than <c>long.MinValue</c>, or replies with an error.</summary>
    public static bool TrySignedCount(this CommandContext context, int index, out long count)
    {
        if (!context.TryInteger(index, out count))
        {
            return false;
        }

        if (count == long.MinValue)
        {
            context.Reply.Error($"ERR value is out of range, value must between {-long.MaxValue} and {long.MaxValue}");
            return false;
        }

        return true;
    }

    /// <summary>Clips an inclusive range to <paramref name="length"/>. Negative indexes count from the end.</summary>
    public static (int Start, int Count) Clip(long from, long to, int length)
    {
        from = Math.Max(from < 0 ? from + length : from, 0);
        to = Math.Min(to < 0 ? to + length : to, length - 1);
        return from > to ? (0, 0) : ((int)from, (int)(to - from) + 1);
    }

    /// <summary>Writes a string value as a bulk string, or null if the key is absent.</summary>
    public static void StringOrNull(this RespWriter reply, KeyEntry entry)
    {
        if (!entry.Exists)
        {
            reply.Null();
        }
        else if (entry.IsInteger)
        {
            reply.BulkInteger(entry.Integer);
        }
        else
        {
            reply.Bulk(entry.Text(default));
        }
    }

    /// <summary>Replies <c>ERR invalid expire time in 'name' command</c>.</summary>
    public static void InvalidExpireTime(this CommandContext context) =>
        context.Reply.Error($"ERR invalid expire time in '{context.Command.Name}' command");

    private static bool TryValue<T>(CommandContext context, KeyEntry entry, out T? value)
        where T : struct, IKeyedValue<T>
    {
        value = entry.As<T>();
        if (value is not null || !entry.Exists)
        {
            return true;
        }

        context.Reply.Error(DataErrors.WrongType);
        return false;
    }

    /// <summary>The count of HRANDFIELD or ZRANDMEMBER, which only <paramref name="option"/> may follow.</summary>
    public static bool TryRandomCount(this CommandContext context, ReadOnlySpan<byte> option, out long count)
    {
        if (!context.TrySignedCount(2, out count))
        {
            return false;
        }

        if (context.Count > 4 || (context.Count == 4 && !context.Is(3, option)))
        {
            context.SyntaxError();
            return false;
        }

        if (context.Count == 4 && count is < -(long.MaxValue / 2) or > long.MaxValue / 2)
        {
            context.Reply.Error(DataErrors.OutOfRange);
            return false;
        }

        return true;
    }
}
