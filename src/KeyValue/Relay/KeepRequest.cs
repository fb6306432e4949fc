using System.Globalization;

namespace Trefoil.KeyValue.Relay;

/// <summary>The part of a preamble that lets a connection outlive its primary.</summary>
/// <param name="Token">Marks the checkpoints, and names the connection's receipts.</param>
/// <param name="Silent">The number of commands at the start that rebuild a session, and get no reply.</param>
/// <param name="After">An epoch whose primary ended the last link without a reason; 0 if there is none.</param>
internal sealed record KeepRequest(byte[] Token, int Silent, ulong After)
{
    /// <summary>All zero for input of which nothing has run.</summary>
    public Progress Progress { get; init; }

    /// <summary>When the first command that gets a reply began to block, on this process's clock; else null.</summary>
    public long? BlockedAt { get; init; }

    /// <summary>The same as a duration, in a request that came in a preamble.</summary>
    public TimeSpan Waited { get; init; }

    /// <summary>Whether some of the input may have run at an earlier primary.</summary>
    public bool Resumes => Progress.Doubtful > 0;

    public string Text => string.Create(
        CultureInfo.InvariantCulture,
        $"{Convert.ToHexString(Token)} {Silent} {After} {(long)Waited.TotalMilliseconds} {Progress.Origin} "
        + $"{Progress.Replied} {Progress.Delivered} {Progress.Lsn} {Progress.Doubtful}");

    /// <summary>For input of which nothing has run.</summary>
    public static KeepRequest New(int silent = 0, ulong after = 0) => new(Checkpoint.NewToken(), silent, after);

    /// <summary>Null if the words are malformed.</summary>
    public static KeepRequest? Parse(ReadOnlySpan<string> words)
    {
        if (words is not [{ Length: 2 * Checkpoint.TokenBytes } token, .. var rest] || !token.All(char.IsAsciiHexDigit))
        {
            return null;
        }

        var numbers = new long[rest.Length];
        for (var i = 0; i < numbers.Length; i++)
        {
            if (!long.TryParse(rest[i], NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out numbers[i]))
            {
                return null;
            }
        }

        if (numbers is not
            [
                >= 0 and <= int.MaxValue and var silent, >= 0 and var after, >= 0 and <= uint.MaxValue and var ms,
                var origin, >= 0 and var replied, >= 0 and var delivered, >= 0 and var lsn, var doubtful,
            ])
        {
            return null;
        }

        return new(Convert.FromHexString(token), (int)silent, (ulong)after)
        {
            Progress = new(origin, replied, delivered, (ulong)lsn, doubtful),
            Waited = TimeSpan.FromMilliseconds(ms),
        };
    }

    /// <summary>The request with <see cref="Waited"/> as of now.</summary>
    public KeepRequest Now(TimeProvider time)
    {
        if (BlockedAt is not { } since)
        {
            return this;
        }

        var waitedMs = Math.Min(time.GetElapsedTime(since).TotalMilliseconds, uint.MaxValue);
        return this with { Waited = TimeSpan.FromMilliseconds(waitedMs) };
    }
}

/// <summary>Where a link begins in its connection's bytes. Offsets count over all links, without checkpoints.</summary>
/// <param name="Origin">The offset of the link's first input. The commands that rebuild a session count backwards.</param>
/// <param name="Replied">Where the replies of the last checkpoint end.</param>
/// <param name="Delivered">Where the replies end that the client has got.</param>
/// <param name="Lsn">All records of the input after that checkpoint have a higher LSN.</param>
/// <param name="Doubtful">The input before this offset was sent to an earlier primary; 0 if none may have run.</param>
internal readonly record struct Progress(long Origin, long Replied, long Delivered, ulong Lsn, long Doubtful);
