using System.IO.Compression;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>What may be asked of another node when nobody knows whether the first has done it.</summary>
internal static class RepeatedRequests
{
    /// <summary>The default longest body of a write. One that unpacks to more is not repeated.</summary>
    public const int MaxBodyBytes = WriteBody.MaxBytes;

    /// <summary>True if a query changes nothing, or cannot be read at all.</summary>
    /// <param name="text">InfluxQL.</param>
    /// <param name="bound">The request's <c>params</c>: a JSON object; empty without them.</param>
    public static bool OnlyReads(string text, string bound)
    {
        return !QueryParameters.TryReadBound(bound, out var parameters) || ParsedQuery.Parse(text, parameters) is not ParsedQuery.Parsed parsed || parsed.Statements.All(Reads);
    }

    /// <summary>True if every point of a write has a time: writing it again then changes nothing. A point without one gets that of the node, each time another.</summary>
    /// <param name="body">Line protocol.</param>
    /// <param name="isPacked">By gzip.</param>
    public static bool AllHaveTimes(ReadOnlyMemory<byte> body, bool isPacked) => isPacked ? Unpack(body) is { } text && AllHaveTimes(text.Span) : AllHaveTimes(body.Span);

    private static bool AllHaveTimes(ReadOnlySpan<byte> text)
    {
        const long None = long.MaxValue; // no point has it: LineReader.TimeLimit
        var reader = new LineReader(text);
        while (reader.Next())
        {
            if (reader.Problem is null && reader.TryReadTime(TimePrecision.Nanoseconds, None, out var time) && time == None)
            {
                return false;
            }
        }

        return true;
    }

    private static ReadOnlyMemory<byte>? Unpack(ReadOnlyMemory<byte> body)
    {
        using var unpacked = new GZipStream(new MemoryStream(body.ToArray()), CompressionMode.Decompress);
        var text = new byte[Math.Min(MaxBodyBytes, 8 * body.Length)];
        var length = 0;
        try
        {
            while (unpacked.Read(text, length, text.Length - length) is > 0 and var count)
            {
                length += count;
                if (length == text.Length && length < MaxBodyBytes)
                {
                    Array.Resize(ref text, Math.Min(MaxBodyBytes, 2 * length));
                }
            }
        }
        catch (InvalidDataException)
        {
            return ReadOnlyMemory<byte>.Empty; // a node says what is wrong with it, each time the same
        }

        if (length == MaxBodyBytes)
        {
            return null;
        }

        return text.AsMemory(0, length);
    }

    internal static bool Reads(Statement statement) => statement
        is Statement.Select { Target: null } or Statement.ShowDatabases or Statement.ShowPolicies or Statement.ShowSchema or Statement.ShowQueries or Statement.Foreign { Columns: not null }
        or Statement.Explain or Statement.ShowContinuous;
}
