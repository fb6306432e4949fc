using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Assert;

/// <summary>One event of a feed. <paramref name="Arrival"/> is its number on its node, or 0 if it is no record.
/// <paramref name="Kind"/> is claim, vote, retraction and so on, and <paramref name="Data"/> is the record.</summary>
internal sealed record FeedEvent(ulong Arrival, string Kind, JsonElement Data)
{
    /// <summary>The kind of the event that ends a finite feed.</summary>
    public const string End = "end";

    public static readonly FeedEvent Idle = new(0, "idle", default);

    /// <summary>The feed is that of one node, which lacks some ranges.</summary>
    public static readonly FeedEvent Partial = new(0, "partial", default);

    /// <summary>Where to go on after it; null if it does not say.</summary>
    public string? Position { get; init; }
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
                case ["", "only the ranges of this node"]:
                    yield return FeedEvent.Partial;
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
                case [""] when id.Length > 0 && data.Length > 0:
                    // A truncated event has no empty line after it, and is read again after reconnecting.
                    var record = Members.Parse(Encoding.UTF8.GetBytes(data));
                    var arrival = Number(record.Said("arrival")) ?? Number(id) ?? 0;
                    yield return new FeedEvent(arrival, kind, record) { Position = id };
                    (id, kind, data) = ("", "", "");
                    break;
            }
        }
    }

    private static ulong? Number(string text) =>
        ulong.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : null;
}
