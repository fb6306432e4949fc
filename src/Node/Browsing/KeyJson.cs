using System.Text.Json;

namespace Trefoil.Node.Browsing;

/// <summary>Keys and elements as JSON members.</summary>
internal static class KeyJson
{
    /// <summary>Escaped and percent-encoded, a key of this size still fits the 8 KiB request line of a proxy.</summary>
    public const int MaxKeyBytes = 1024;

    public static void Write(Utf8JsonWriter json, KeySummary summary)
    {
        WriteCut(json, "key", summary.Key.Span, MaxKeyBytes);
        if (summary.Type is { } type)
        {
            json.WriteString("type", type);
        }

        if (summary.TtlMs is { } ttl)
        {
            json.WriteNumber("ttlMs", ttl);
        }

        if (summary.Size is { } size)
        {
            json.WriteNumber("size", size);
        }
    }

    /// <summary>If the bytes are truncated, a second member has their whole length.</summary>
    public static void WriteCut(Utf8JsonWriter json, string name, ReadOnlySpan<byte> bytes, int limit)
    {
        json.WriteString(name, EscapedText.Write(EscapedText.Cut(bytes, limit)));
        if (bytes.Length > limit)
        {
            json.WriteNumber(name + "Bytes", bytes.Length);
        }
    }
}
