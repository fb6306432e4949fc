using System.Globalization;
using System.Text;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>The keys in a file that cannot be loaded: their count, and the first few with name and reason.</summary>
internal sealed class RefusedKeys
{
    private const int Named = 5;
    private const int LongestName = 100;
    private readonly List<string> _first = [];

    public long Count { get; private set; }

    /// <summary>A key in quotes, with everything but printable ASCII escaped as redis-cli does.</summary>
    public static string Quote(ReadOnlySpan<byte> key)
    {
        var text = new StringBuilder("\"");
        foreach (var next in key[..Math.Min(key.Length, LongestName)])
        {
            _ = next is < 32 or > 126 ? text.Append(CultureInfo.InvariantCulture, $"\\x{next:x2}")
                : text.Append(next is (byte)'"' or (byte)'\\' ? "\\" : "").Append((char)next);
        }

        return text.Append(key.Length > LongestName ? "\"..." : "\"").ToString();
    }

    public void Add(ReadOnlySpan<byte> key, string type)
    {
        if (Count++ < Named)
        {
            _first.Add($"{Quote(key)} ({type})");
        }
    }

    public override string ToString() =>
        string.Join(", ", _first) + (Count > Named ? $" and {Count - Named} more" : "");
}
