using System.Buffers;
using System.Globalization;
using System.Text;

namespace Trefoil.Node.Browsing;

/// <summary>Any bytes as text, without loss: UTF-8 with the escapes <c>\\ \n \r \t \xNN</c>.</summary>
internal static class EscapedText
{
    public static string Write(ReadOnlySpan<byte> bytes)
    {
        var text = new StringBuilder(bytes.Length);
        for (int length; !bytes.IsEmpty; bytes = bytes[length..])
        {
            var isValid = Rune.DecodeFromUtf8(bytes, out var rune, out length) == OperationStatus.Done;
            if (rune.Value is '\\' or '\n' or '\r' or '\t')
            {
                text.Append('\\').Append(rune.Value switch { '\n' => 'n', '\r' => 'r', '\t' => 't', _ => '\\' });
            }
            else if (isValid && !Rune.IsControl(rune) && !ReordersText(rune))
            {
                text.Append(rune);
            }
            else
            {
                foreach (var single in bytes[..length])
                {
                    text.Append(CultureInfo.InvariantCulture, $"\\x{single:x2}");
                }
            }
        }

        return text.ToString();
    }

    /// <summary>The bytes; null if an escape is malformed.</summary>
    /// <param name="text">UTF-8.</param>
    /// <param name="isGlob">Escaped bytes stay quoted, and a backslash may quote any character.</param>
    public static byte[]? Read(ReadOnlySpan<byte> text, bool isGlob = false)
    {
        var bytes = new List<byte>(text.Length);
        for (var at = 0; at < text.Length; at++)
        {
            if (text[at] != '\\')
            {
                bytes.Add(text[at]);
                continue;
            }

            int? meant = text[++at..] switch
            {
                [(byte)'n', ..] => '\n',
                [(byte)'r', ..] => '\r',
                [(byte)'t', ..] => '\t',
                [(byte)'x', var high, var low, ..] when char.IsAsciiHexDigit((char)high) && char.IsAsciiHexDigit((char)low)
                    => Convert.FromHexString([high, low])[0],
                [not (byte)'x' and var quoted, ..] when isGlob || quoted == '\\' => quoted,
                _ => null,
            };
            if (meant is not { } single)
            {
                return null;
            }

            at += text[at] == 'x' ? 2 : 0;
            bytes.AddRange(isGlob ? [(byte)'\\', (byte)single] : [(byte)single]);
        }

        return [.. bytes];
    }

    /// <summary>At most <paramref name="limit"/> bytes, and up to three fewer so that no character is split.</summary>
    public static ReadOnlySpan<byte> Cut(ReadOnlySpan<byte> bytes, int limit)
    {
        for (var end = limit; bytes.Length > limit && end > Math.Max(0, limit - 4); end--)
        {
            if ((bytes[end] & 0xC0) != 0x80)
            {
                return bytes[..end];
            }
        }

        return bytes[..Math.Min(limit, bytes.Length)];
    }

    private static bool ReordersText(Rune rune) => rune.Value is (>= 0x202A and <= 0x202E) or (>= 0x2066 and <= 0x2069);
}
