using System.Buffers.Binary;
using System.Text;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Model;

/// <summary>The bytes that name a series: measurement, then tag keys and values in the order of the keys' bytes, each a u16 length and UTF-8.</summary>
/// <remarks>No two series share them, and no series has two: whatever order and escapes a client used. <see cref="IdOf"/> is their hash.</remarks>
internal static class SeriesKey
{
    /// <summary>The longest, in bytes.</summary>
    public const int MaxBytes = ushort.MaxValue;

    /// <summary>The 64-bit id of a series: two may share one, so whoever stores under it compares the keys.</summary>
    public static ulong IdOf(ReadOnlySpan<byte> key) => Hash64.Of(key);

    /// <summary>The name of the measurement, in UTF-8.</summary>
    public static ReadOnlySpan<byte> MeasurementOf(ReadOnlySpan<byte> key) =>
        key.Slice(sizeof(ushort), BinaryPrimitives.ReadUInt16LittleEndian(key));

    /// <summary>The tags, in order.</summary>
    public static Tag[] TagsOf(ReadOnlySpan<byte> key)
    {
        var tags = new List<Tag>();
        for (var reader = new TagReader(key); reader.MoveNext();)
        {
            tags.Add(new Tag(Encoding.UTF8.GetString(reader.Key), Encoding.UTF8.GetString(reader.Value)));
        }

        return [.. tags];
    }
}
