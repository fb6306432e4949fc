using System.Globalization;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Streams;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>Parses IDs, ranges and groups. Methods that take a context write the error reply on failure.</summary>
internal static class StreamParsing
{
    private const int MaxIdLength = 127;

    /// <summary>Parses <c>ms-seq</c>, or <c>ms</c> with the sequence number <paramref name="missing"/>.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out StreamId id, ulong missing = 0)
    {
        id = default;
        if (text.Length > MaxIdLength)
        {
            return false;
        }

        text = StreamErrors.BeforeZero(text);
        var dash = text.IndexOf((byte)'-');
        if (!TryNumber(dash < 0 ? text : text[..dash], out var ms)
            || (dash >= 0 && !TryNumber(text[(dash + 1)..], out missing)))
        {
            return false;
        }

        id = new StreamId(ms, missing);
        return true;
    }

    public static bool TryId(this CommandContext context, int index, out StreamId id) =>
        TryParse(context[index], out id) || context.Fail(StreamErrors.InvalidId);

    /// <summary>Parses all arguments from <paramref name="first"/> on as IDs.</summary>
    public static bool TryIds(this CommandContext context, int first, Span<StreamId> ids)
    {
        for (var i = 0; i < ids.Length; i++)
        {
            if (!context.TryId(first + i, out ids[i]))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>As <see cref="TryId"/>, or <c>-</c> and <c>+</c> for the lowest and the highest ID.</summary>
    public static bool TryIdOrExtreme(this CommandContext context, int index, out StreamId id, ulong missing = 0)
    {
        id = context[index] is [(byte)'+'] ? StreamId.Max : StreamId.Min;
        return context[index] is [(byte)'-' or (byte)'+'] || TryParse(context[index], out id, missing)
            || context.Fail(StreamErrors.InvalidId);
    }

    /// <summary>One end of a range, as an inclusive ID. A leading <c>(</c> excludes the ID that follows.</summary>
    public static bool TryBound(this CommandContext context, int index, bool isEnd, out StreamId id)
    {
        var missing = isEnd ? ulong.MaxValue : 0;
        if (context[index] is not [(byte)'(', _, ..])
        {
            return context.TryIdOrExtreme(index, out id, missing);
        }

        if (!TryParse(context[index][1..], out id, missing))
        {
            return context.Fail(StreamErrors.InvalidId);
        }

        var inner = isEnd ? id.Previous : id.Next;
        id = inner ?? id;
        return inner is not null
            || context.Fail(
                isEnd ? "ERR invalid end ID for the interval"u8 : "ERR invalid start ID for the interval"u8);
    }

    /// <summary>The stream at argument 1 and its group at argument 2.</summary>
    public static bool TryGroup(this CommandContext context, out StreamValue stream, out StreamGroup group)
    {
        (stream, group) = (default, default);
        if (!context.TryRead<StreamValue>(1, out var found))
        {
            return false;
        }

        if (found?.Group(context[2]) is not { } named)
        {
            return context.Fail(StreamErrors.NoKeyOrGroup(context[1], context[2]));
        }

        (stream, group) = (found.Value, named);
        return true;
    }

    /// <summary>Replies with the error, and returns false.</summary>
    public static bool Fail(this CommandContext context, ReadOnlySpan<byte> error)
    {
        context.Reply.Error(error);
        return false;
    }

    /// <summary>Accepts leading spaces, a sign and zeros, like Valkey's fallback to <c>strtoull</c>.</summary>
    private static bool TryNumber(ReadOnlySpan<byte> text, out ulong number)
    {
        if (IntegerText.TryParse(text, out var plain))
        {
            number = (ulong)plain;
            return plain >= 0;
        }

        text = text.TrimStart(" \t\n\v\f\r"u8);
        var isNegative = text is [(byte)'-', ..];
        var digits = isNegative || text is [(byte)'+', ..] ? text[1..] : text;
        var isNumber = ulong.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out number);
        number = isNegative ? 0 - number : number;
        return isNumber;
    }
}
