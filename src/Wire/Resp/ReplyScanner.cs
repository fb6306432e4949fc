namespace Trefoil.Wire.Resp;

/// <summary>Finds where a reply ends, for whoever passes it on as it is. RESP2 and RESP3.</summary>
/// <remarks>
/// The caller keeps the bytes from the first one of the unfinished reply on and passes them again, longer: nothing is looked at twice. What a
/// reply nests is counted and not remembered, so its depth costs nothing. After a <see cref="Failure"/> the connection has lost its place.
/// </remarks>
internal sealed class ReplyScanner
{
    private int _position;
    private long _open = 1; // values that are still to come before the reply is whole

    /// <summary>What is wrong with the bytes; null while nothing is.</summary>
    public string? Failure { get; private set; }

    /// <summary>Bytes from the reply's first one that must be there before looking again makes sense; 0 when that is not known.</summary>
    public int Needed { get; private set; }

    /// <summary>True with the length of the reply at the start of <paramref name="input"/>; false when more bytes are needed or they are bad.</summary>
    public bool TryFind(ReadOnlySpan<byte> input, out int length)
    {
        length = 0;
        while (_open > 0)
        {
            if (Failure is not null || input.Length < Needed || !Step(input))
            {
                return false;
            }
        }

        length = _position;
        (_position, _open, Needed) = (0, 1, 0);
        return true;
    }

    /// <summary>Steps over one value, or over an aggregate's head.</summary>
    private bool Step(ReadOnlySpan<byte> input)
    {
        var rest = input[_position..];
        var end = rest.IndexOf((byte)'\n');
        if (end < 0)
        {
            return rest.Length > RespLimits.MaxLine && Fail("a line without an end");
        }

        if (end < 2 || rest[end - 1] != (byte)'\r')
        {
            return Fail("a line without a type or its end");
        }

        switch (rest[0])
        {
            case (byte)'+' or (byte)'-' or (byte)':' or (byte)',' or (byte)'(' or (byte)'#' or (byte)'_':
                return Pass(end + 1, 0);
            case (byte)'$' or (byte)'=' or (byte)'!' when RespNumber.TryParse(rest[1..(end - 1)], out var count) && count is >= -1 and <= int.MaxValue / 2:
                var whole = end + 1 + (count < 0 ? 0 : (int)count + 2);
                if (rest.Length < whole)
                {
                    Needed = _position + whole;
                    return false;
                }

                return Pass(whole, 0);
            case (byte)'*' or (byte)'~' or (byte)'>' when RespNumber.TryParse(rest[1..(end - 1)], out var count) && count is >= -1 and <= int.MaxValue:
                return Pass(end + 1, Math.Max(0, count));
            case (byte)'%' when RespNumber.TryParse(rest[1..(end - 1)], out var count) && count is >= 0 and <= int.MaxValue:
                return Pass(end + 1, 2 * count);
            default:
                return Fail($"a line that begins with byte {rest[0]}");
        }
    }

    private bool Pass(int bytes, long opened)
    {
        _position += bytes;
        _open += opened - 1;
        Needed = 0;
        return true;
    }

    private bool Fail(string what)
    {
        Failure = what;
        return false;
    }
}
