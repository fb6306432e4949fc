using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Handlers.Data;

/// <summary>The options of HSETEX and HGETEX before the fields. They may repeat but not conflict.</summary>
internal struct HashOptions
{
    private int _timeAt;

    internal enum Option : byte
    {
        None,
        Nx,
        Xx,
        Fnx,
        Fxx,
        KeepTtl,
        Persist,
        Ex,
        Px,
        ExAt,
        PxAt,
    }

    /// <summary>NX, XX or none.</summary>
    public Option Key;

    /// <summary>FNX, FXX or none.</summary>
    public Option Fields;

    /// <summary>One of the other options, or none.</summary>
    public Option Expiry;

    /// <summary>The argument index of the first field.</summary>
    public int FirstField { get; private set; }

    /// <summary>False after an error reply. <paramref name="sets"/> is true for HSETEX.</summary>
    public static bool TryParse(CommandContext context, bool sets, out HashOptions options)
    {
        options = default;
        if (!HashArguments.TryFindFields(context, 2, out var fieldsAt))
        {
            return false;
        }

        for (var i = 2; i < fieldsAt; i++)
        {
            var option = OptionAt(context, i);
            ref var group = ref option is Option.Nx or Option.Xx ? ref options.Key
                : ref option is Option.Fnx or Option.Fxx ? ref options.Fields
                : ref options.Expiry;
            var isValid = option >= Option.Ex
                ? (options._timeAt = ++i) < fieldsAt
                : option != Option.None && sets != (option == Option.Persist);
            if (!isValid || (group != Option.None && group != option))
            {
                context.SyntaxError();
                return false;
            }

            group = option;
        }

        options.FirstField = fieldsAt + 2;
        return HashArguments.TryCount(context, fieldsAt, wordsEach: sets ? 2 : 1);
    }

    /// <summary>The time that was given, or <see cref="Entry.NoExpiry"/>; false after an error reply.</summary>
    public readonly bool TryTime(CommandContext context, out long expireAtMs)
    {
        expireAtMs = Entry.NoExpiry;
        var startMs = Expiry is Option.Ex or Option.Px ? context.NowMs : 0;
        var unit = Expiry is Option.Ex or Option.ExAt ? 1000 : 1;
        return Expiry < Option.Ex || HashArguments.TryTime(context, _timeAt, startMs, unit, out expireAtMs);
    }

    private static Option OptionAt(CommandContext context, int index) =>
        context.Is(index, "EX"u8) ? Option.Ex
        : context.Is(index, "PX"u8) ? Option.Px
        : context.Is(index, "EXAT"u8) ? Option.ExAt
        : context.Is(index, "PXAT"u8) ? Option.PxAt
        : context.Is(index, "KEEPTTL"u8) ? Option.KeepTtl
        : context.Is(index, "PERSIST"u8) ? Option.Persist
        : context.Is(index, "NX"u8) ? Option.Nx
        : context.Is(index, "XX"u8) ? Option.Xx
        : context.Is(index, "FNX"u8) ? Option.Fnx
        : context.Is(index, "FXX"u8) ? Option.Fxx
        : Option.None;
}
