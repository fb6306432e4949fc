using System.Collections.Concurrent;
using System.Text;

namespace Trefoil.TimeSeries.Store;

/// <summary>Looks up the names in a point without making strings of them.</summary>
/// <remarks>Garbage between new series makes the collector move each series by itself, which pauses the node.</remarks>
internal static class Utf8Names
{
    public const int ShortName = 256;

    /// <summary>Decodes into <paramref name="room"/>, unless the name is too long for it.</summary>
    public static ReadOnlySpan<char> Decode(ReadOnlySpan<byte> utf8, Span<char> room)
    {
        var name = utf8.Length <= room.Length ? room : new char[utf8.Length];
        return name[..Encoding.UTF8.GetChars(utf8, name)];
    }

    public static T? Find<T>(ConcurrentDictionary<string, T> known, ReadOnlySpan<byte> utf8)
        where T : class
    {
        var name = Decode(utf8, stackalloc char[Math.Min(utf8.Length, ShortName)]);
        return known.GetAlternateLookup<ReadOnlySpan<char>>().TryGetValue(name, out var found) ? found : null;
    }
}
