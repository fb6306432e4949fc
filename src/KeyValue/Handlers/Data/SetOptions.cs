using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>Options of SET, MSETEX and GETEX. Conflicts are syntax errors; repeats are not, except IFEQ.</summary>
internal struct SetOptions
{
    private enum Expiry
    {
        None,
        Ex,
        Px,
        ExAt,
        PxAt,
    }

    private Expiry _expiry;
    private int _expiryArgument;

    public bool IfAbsent { get; private set; }

    public bool IfPresent { get; private set; }

    /// <summary>Position of the value that IFEQ expects; 0 without it.</summary>
    public int IfEqual { get; private set; }

    public bool Get { get; private set; }

    public bool KeepExpiry { get; private set; }

    public bool Persist { get; private set; }

    public readonly bool HasExpiry => _expiry != Expiry.None;

    /// <summary>True for EXAT and PXAT, whose time may have passed already.</summary>
    public readonly bool IsAbsolute => _expiry is Expiry.ExAt or Expiry.PxAt;

    /// <summary>Whether NX or XX forbids the write.</summary>
    public readonly bool Refuses(bool exists) => exists ? IfAbsent : IfPresent;

    /// <summary>Reads the options from argument <paramref name="first"/> on, or replies with a syntax error.</summary>
    public static bool TryParse(CommandContext context, int first, out SetOptions options)
    {
        options = default;
        var command = context.Command.Name;
        for (var i = first; i < context.Count; i++)
        {
            var hasNext = i + 1 < context.Count;
            if (command == "getex" ? options.TryPersist(context, i) : options.TrySetOption(context, i, mayGet: command == "set"))
            {
                continue;
            }

            if (!hasNext || !(options.TryExpiry(context, i) || (command == "set" && options.TryIfEqual(context, i))))
            {
                context.SyntaxError();
                return false;
            }

            i++;
        }

        return true;
    }

    /// <summary>Gets the expiry in Unix ms (<see cref="Entry.NoExpiry"/> if none), or replies with an error.</summary>
    public readonly bool TryExpireAt(CommandContext context, out long expireAtMs)
    {
        expireAtMs = Entry.NoExpiry;
        if (_expiry == Expiry.None)
        {
            return true;
        }

        return TryExpireAt(context, _expiryArgument, _expiry is Expiry.Ex or Expiry.ExAt, IsAbsolute, out expireAtMs);
    }

    /// <summary>Parses a relative or absolute time in seconds or milliseconds, which must be positive.</summary>
    public static bool TryExpireAt(CommandContext context, int index, bool seconds, bool absolute, out long expireAtMs)
    {
        if (!context.TryInteger(index, out expireAtMs))
        {
            return false;
        }

        var start = absolute ? 0 : context.NowMs;
        var unit = seconds ? 1000 : 1;
        if (expireAtMs <= 0 || expireAtMs > long.MaxValue / unit || expireAtMs * unit > long.MaxValue - start)
        {
            context.InvalidExpireTime();
            return false;
        }

        // The largest value means "no expiry". Being 1 ms early in 292 million years is harmless.
        expireAtMs = Math.Min((expireAtMs * unit) + start, Entry.NoExpiry - 1);
        return true;
    }

    private bool TrySetOption(CommandContext context, int index, bool mayGet)
    {
        if (context.Is(index, "NX"u8) && !IfPresent && IfEqual == 0)
        {
            return IfAbsent = true;
        }

        if (context.Is(index, "XX"u8) && !IfAbsent && IfEqual == 0)
        {
            return IfPresent = true;
        }

        if (mayGet && context.Is(index, "GET"u8))
        {
            return Get = true;
        }

        return context.Is(index, "KEEPTTL"u8) && !HasExpiry && (KeepExpiry = true);
    }

    private bool TryIfEqual(CommandContext context, int index)
    {
        if (!context.Is(index, "IFEQ"u8) || IfAbsent || IfPresent || IfEqual > 0)
        {
            return false;
        }

        IfEqual = index + 1;
        return true;
    }

    private bool TryPersist(CommandContext context, int index) =>
        context.Is(index, "PERSIST"u8) && !HasExpiry && (Persist = true);

    private bool TryExpiry(CommandContext context, int index)
    {
        var expiry = context.Is(index, "EX"u8) ? Expiry.Ex
            : context.Is(index, "PX"u8) ? Expiry.Px
            : context.Is(index, "EXAT"u8) ? Expiry.ExAt
            : context.Is(index, "PXAT"u8) ? Expiry.PxAt
            : Expiry.None;
        if (expiry == Expiry.None || KeepExpiry || Persist || (HasExpiry && expiry != _expiry))
        {
            return false;
        }

        _expiry = expiry;
        _expiryArgument = index + 1;
        return true;
    }
}
