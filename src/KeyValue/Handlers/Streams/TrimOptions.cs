using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>MAXLEN, MINID and LIMIT of XADD and XTRIM.</summary>
internal struct TrimOptions
{
    private long? _maxLength;
    private StreamId? _minId;
    private long? _limit;
    private bool _isApproximate;

    public readonly bool Trims => _maxLength is not null || _minId is not null;

    /// <summary>Whether one of these options starts at an argument.</summary>
    public static bool IsAt(CommandContext context, int at) =>
        at + 1 < context.Count
            && (context.Is(at, "MAXLEN"u8) || context.Is(at, "MINID"u8) || context.Is(at, "LIMIT"u8));

    /// <summary>Parses the option at <paramref name="at"/> and advances that index to its last argument.</summary>
    public bool TryRead(CommandContext context, ref int at)
    {
        if (context.Is(at, "LIMIT"u8))
        {
            return TryCount(context, ++at, out _limit, "ERR The LIMIT argument must be >= 0."u8);
        }

        if (Trims)
        {
            return context.Fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible"u8);
        }

        var byLength = context.Is(at++, "MAXLEN"u8);
        if (at + 1 < context.Count && context[at] is [(byte)'~' or (byte)'='])
        {
            _isApproximate = context[at++][0] == '~';
        }

        if (byLength)
        {
            return TryCount(context, at, out _maxLength, "ERR The MAXLEN argument must be >= 0."u8);
        }

        var isId = context.TryId(at, out var id);
        _minId = id;
        return isId;
    }

    public readonly bool Check(CommandContext context, bool mustTrim) =>
        _limit > 0 && !Trims
            ? context.Fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy"u8)
        : mustTrim && !Trims ? context.Fail("ERR syntax error, XTRIM must be called with a trimming strategy"u8)
        : _limit is null || _isApproximate
            || context.Fail("ERR syntax error, LIMIT cannot be used without the special ~ option"u8);

    /// <summary>Trims the stream at argument 1 and returns the number of entries removed.</summary>
    public readonly long Apply(CommandContext context, StreamValue stream)
    {
        // By default an approximate trim removes at most 100 blocks, so that one command stays short.
        var perBlock = context.Member.Settings.StreamLimits.MaxEntries;
        var limit = _limit ?? (!_isApproximate ? 0 : perBlock == 0 ? 10_000 : 100 * Math.Min(perBlock, 10_000));
        var removed = _maxLength is { } length ? context.Table().TrimToLength(stream, length, _isApproximate, limit)
            : _minId is { } id ? context.Table().TrimBefore(stream, id, _isApproximate, limit)
            : 0;
        if (removed > 0)
        {
            context.Notify(KeyEvents.Stream, "xtrim"u8, context[1]);
        }

        return removed;
    }

    private static bool TryCount(CommandContext context, int at, out long? count, ReadOnlySpan<byte> negative)
    {
        var isNumber = context.TryInteger(at, out var number);
        count = number;
        return isNumber && (number >= 0 || context.Fail(negative));
    }
}
