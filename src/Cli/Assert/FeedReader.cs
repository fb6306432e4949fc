using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>One event of a feed. <paramref name="Arrival"/> is its number on the node, or 0 for an idle heartbeat.
/// <paramref name="Kind"/> is claim, vote, retraction and so on, and <paramref name="Data"/> is the record.</summary>
internal sealed record FeedEvent(ulong Arrival, string Kind, JsonElement Data)
{
    public static readonly FeedEvent Idle = new(0, "", default);
}

/// <summary>Reads server-sent events as nodes write them: an id, an event and one line of data each.</summary>
internal static class FeedReader
{
    public static async IAsyncEnumerable<FeedEvent> ReadAsync(Stream stream, [EnumeratorCancellation] CancellationToken cancellation)
    {
        using var reader = new StreamReader(stream, Encoding.UTF8);
        var (id, kind, data) = ("", "", "");
        while (await reader.ReadLineAsync(cancellation) is { } line)
        {
            switch (line.Split(": ", 2))
            {
                case [":"]:
                    yield return FeedEvent.Idle;
                    break;
                case ["id", var value]:
                    id = value;
                    break;
                case ["event", var value]:
                    kind = value;
                    break;
                case ["data", var value]:
                    data = value;
                    break;
                case [""] when ulong.TryParse(id, NumberStyles.None, CultureInfo.InvariantCulture, out var arrival) && data.Length > 0:
                    // A truncated event has no empty line after it, and is read again after reconnecting.
                    yield return new FeedEvent(arrival, kind, Members.Parse(Encoding.UTF8.GetBytes(data)));
                    (id, kind, data) = ("", "", "");
                    break;
            }
        }
    }
}
