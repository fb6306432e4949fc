using System.Text;
using Trefoil.KeyValue.Engine.Values;
using Trefoil.Wire.Rdb;

namespace Trefoil.Unit.KeyValue.Engine.Streams;

/// <summary>The parts of a stream as lines of text.</summary>
internal static class StreamText
{
    public static List<string> Of(StreamValue stream) =>
        [.. Entries(stream, StreamId.Min, StreamId.Max), .. State(stream)];

    public static List<string> Entries(StreamValue stream, StreamId first, StreamId last, bool reverse = false)
    {
        List<string> lines = [];
        foreach (var entry in stream.Range(first, last, reverse))
        {
            var line = new StringBuilder($"{entry.Id}");
            foreach (var field in entry)
            {
                line.Append(' ').Append(Text(field.Field)).Append('=').Append(Text(field.Value));
            }

            lines.Add(line.ToString());
        }

        return lines;
    }

    /// <summary>All but the entries. Seen times are not always logged, so copies may differ in them.</summary>
    public static List<string> State(StreamValue stream, bool hasSeenTimes = true)
    {
        var ids = $"{stream.FirstId} to {stream.LastId}, deleted {stream.MaxDeletedId}";
        List<string> lines = [$"{stream.Length} of {stream.EntriesAdded}, {ids}"];
        foreach (var group in stream.Groups)
        {
            lines.Add($"group {Text(group.Name)} at {group.LastId}, "
                + $"read {group.EntriesRead}, pending {group.PendingCount}");
            foreach (var pending in group.Pending(StreamId.Min))
            {
                lines.Add($"{pending.Id} {Text(pending.Consumer)} {pending.DeliveredMs} {pending.Deliveries}");
            }

            foreach (var consumer in group.Consumers)
            {
                List<StreamId> owned = [];
                foreach (var pending in group.Pending(consumer, StreamId.Min))
                {
                    owned.Add(pending.Id);
                }

                var seenMs = hasSeenTimes ? consumer.SeenMs : 0;
                lines.Add($"consumer {Text(consumer.Name)} {seenMs} {consumer.ActiveMs} [{string.Join(' ', owned)}]");
            }
        }

        return lines;
    }

    private static string Text(ReadOnlySpan<byte> bytes) => Encoding.Latin1.GetString(bytes);
}
