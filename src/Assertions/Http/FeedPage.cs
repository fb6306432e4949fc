using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>One event: the position behind it, its name, and its data in JSON.</summary>
internal readonly record struct FeedEntry(FeedPosition At, string Kind, ReadOnlyMemory<byte> Data);

/// <summary>The next events of one node's part of a feed.</summary>
/// <param name="Start">Where the page begins.</param>
/// <param name="Entries">Perhaps none.</param>
/// <param name="End">Where the next one begins.</param>
/// <param name="IsDrained">The node had nothing more.</param>
internal sealed record FeedPage(FeedPosition Start, List<FeedEntry> Entries, FeedPosition End, bool IsDrained)
{
    private const int MaxText = 256;

    /// <summary>Null if it is malformed.</summary>
    public static FeedPage? Decode(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        if (FeedPosition.Read(reader.Text(MaxText)) is not { } start || FeedPosition.Read(reader.Text(MaxText)) is not { } end)
        {
            return null;
        }

        var page = new FeedPage(start, [], end, reader.Bool());
        while (reader.Remaining > 0 && !reader.Failed)
        {
            var at = start with { After = reader.Varint() };
            page.Entries.Add(new(at, reader.Text(MaxText), reader.Bytes(bytes.Length).ToArray()));
        }

        return reader.Failed ? null : page;
    }

    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new ByteWriter();
        writer.Text(Start.ToString());
        writer.Text(End.ToString());
        writer.Bool(IsDrained);
        foreach (var entry in Entries)
        {
            writer.Varint(entry.At.After);
            writer.Text(entry.Kind);
            writer.Bytes(entry.Data.Span);
        }

        return writer.WrittenMemory;
    }
}
