using Trefoil.Primitives;

namespace Trefoil.Assertions.Export;

/// <summary>What the calls between <c>trefoil backup</c> and a node share. Each message begins with the version.</summary>
internal static class ClaimMessages
{
    public const byte Version = 1;

    public const string Status = "assertions/status";
    public const string Read = "assertions/read";
    public const string Origin = "assertions/origin";
    public const string Merge = "assertions/merge";

    /// <summary>The most entries of one <see cref="Merge"/>.</summary>
    public const int MaxEntries = 8192;

    /// <summary>Longer than any key of the store with the key of an act behind it.</summary>
    public const int MaxPositionBytes = 2048;

    public static ByteWriter Begin(int capacity = 256)
    {
        var writer = new ByteWriter(capacity);
        writer.Byte(Version);
        return writer;
    }

    /// <summary>A reader behind the version, which has failed if that is another.</summary>
    public static ByteReader Open(ReadOnlyMemory<byte> message)
    {
        var reader = new ByteReader(message.Span);
        if (reader.Byte() != Version)
        {
            reader.Fail();
        }

        return reader;
    }

    /// <summary>As <see cref="ByteReader.Bytes"/>, for a reader that ends where <paramref name="whole"/> does.</summary>
    public static ReadOnlyMemory<byte> Slice(ReadOnlyMemory<byte> whole, ref ByteReader reader, int max)
    {
        var length = reader.Bytes(max).Length;
        return reader.Failed ? default : whole.Slice(whole.Length - reader.Remaining - length, length);
    }

    /// <summary>The request of <see cref="Merge"/>: each entry with its length.</summary>
    public static ReadOnlyMemory<byte> WriteEntries(IEnumerable<ClaimEntry> entries)
    {
        var (writer, one) = (Begin(64 << 10), new ByteWriter());
        foreach (var entry in entries)
        {
            one.Clear();
            entry.Write(one);
            writer.Bytes(one.Written);
        }

        return writer.WrittenMemory;
    }

    /// <summary>Null if the message is malformed.</summary>
    public static List<ClaimEntry>? ReadEntries(ReadOnlyMemory<byte> message)
    {
        var reader = Open(message);
        var entries = new List<ClaimEntry>();
        while (!reader.Failed && reader.Remaining > 0 && entries.Count < MaxEntries)
        {
            if (ClaimEntry.TryRead(Slice(message, ref reader, ClaimEntry.MaxBytes)) is not { } entry)
            {
                return null;
            }

            entries.Add(entry);
        }

        return reader.Ended ? entries : null;
    }
}
