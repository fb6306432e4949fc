using System.Runtime.CompilerServices;

namespace Trefoil.Wire.Resp;

/// <summary>Parses the usual command without keeping state: an array of bulks, complete and well formed.</summary>
/// <remarks>
/// It accepts only what <see cref="CommandParser"/> accepts, with the same result, and leaves everything else to it.
/// So a caller can parse ahead, and errors are still found when their turn comes.
/// </remarks>
internal static class WholeCommand
{
    private const int MaxDigits = 8;

    /// <summary>The length of the command at the start of <paramref name="input"/>, or 0.</summary>
    /// <param name="input">Bytes that begin with a command.</param>
    /// <param name="maxBulk">The longest argument to accept.</param>
    /// <param name="ranges">Receives the arguments. A command with more of them is not accepted.</param>
    /// <param name="count">The number of arguments.</param>
    public static int Read(ReadOnlySpan<byte> input, long maxBulk, Span<ArgumentRange> ranges, out int count)
    {
        var at = 0;
        count = Length(input, (byte)'*', ref at);
        if (count <= 0 || count > ranges.Length)
        {
            return 0;
        }

        foreach (ref var range in ranges[..count])
        {
            var length = Length(input, (byte)'$', ref at);
            if (length < 0 || length > maxBulk || length + 2 > input.Length - at)
            {
                return 0;
            }

            range = new ArgumentRange(at, length);
            at += length + 2;
        }

        return at;
    }

    /// <summary>Reads <c>type digits CR LF</c> and moves past it; -1 for anything else.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int Length(ReadOnlySpan<byte> input, byte type, ref int at)
    {
        var rest = input[at..];
        if (rest.Length < 4 || rest[0] != type || (uint)(rest[1] - '0') > 9)
        {
            return -1;
        }

        var value = rest[1] - '0';
        for (var i = 2; i < rest.Length - 1; i++)
        {
            var digit = rest[i] - '0';
            if (digit == '\r' - '0')
            {
                at += i + 2;
                return value;
            }

            if ((uint)digit > 9 || value == 0 || i > MaxDigits)
            {
                break;
            }

            value = (value * 10) + digit;
        }

        return -1;
    }
}
