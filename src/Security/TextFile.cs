using System.IO.Compression;
using System.Text;
using System.Text.Unicode;

namespace Trefoil.Security;

/// <summary>Reads text that users supply: unpacks gzip, drops a byte order mark and converts to UTF-8.</summary>
/// <remarks>Every failure is an <see cref="IOException"/> that names the cause. The caller closes the streams it passes.</remarks>
internal static class TextFile
{
    /// <summary>Limit of <see cref="ReadAllText"/>, after unpacking.</summary>
    public const int MaxBytes = 256 << 20;

    public const string NotUtf8 = "the text is not UTF-8; it may be Windows-1252";

    /// <summary>UTF-32 comes first, because its little-endian mark begins with that of UTF-16.</summary>
    private static readonly Encoding[] Marked =
    [
        new UTF32Encoding(false, true, true), new UTF32Encoding(true, true, true),
        new UnicodeEncoding(false, true, true), new UnicodeEncoding(true, true, true), new UTF8Encoding(true),
    ];

    /// <summary>Signatures are in Latin-1. One that is plain ASCII counts only in data that looks binary.</summary>
    private static readonly (int At, string Signature, string Kind)[] Binaries =
    [
        (0, "PK\u0003\u0004", "a zip archive or a spreadsheet (xlsx, ods). Unpack it, or save it as CSV"),
        (0, "\u00d0\u00cf\u0011\u00e0", "an Excel 97 workbook. Save it as CSV"),
        (0, "(\u00b5/\u00fd", "compressed with zstd. Unpack it first"),
        (0, "\u00fd7zXZ", "compressed with xz. Unpack it first"),
        (0, "\u001f\u008b", "compressed with gzip twice. Unpack it first"),
        (0, "BZh", "compressed with bzip2. Unpack it first"),
        (0, "PAR1", "a Parquet file. Convert it to CSV"),
        (0, "REDIS0", "an RDB file, which `trefoil kv import` loads"),
        (257, "ustar", "a tar archive. Unpack it first"),
    ];

    /// <summary>The encoding of that name or code page, rejecting invalid bytes; null if there is none.</summary>
    public static Encoding? FindEncoding(string name)
    {
        var (encoder, decoder) = (EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        try
        {
            return CodePagesEncodingProvider.Instance.GetEncoding(name, encoder, decoder)
                ?? Encoding.GetEncoding(name, encoder, decoder);
        }
        catch (Exception error) when (error is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }

    public static bool IsGzip(ReadOnlySpan<byte> head) => head is [0x1f, 0x8b, ..];

    /// <summary>The bytes of a stream, unpacked if they are gzip.</summary>
    public static PeekStream Unpack(Stream stream)
    {
        var bytes = new PeekStream(stream);
        return IsGzip(bytes.Sniff()) ? new PeekStream(new GZipStream(bytes, CompressionMode.Decompress)) : bytes;
    }

    /// <summary>The text as UTF-8. Input that needs no conversion is not validated, and line ends stay as they are.</summary>
    /// <param name="stream">A file or a pipe.</param>
    /// <param name="encoding">For text without a byte order mark; null for UTF-8.</param>
    /// <param name="allowsBinary">Control characters are data.</param>
    public static PeekStream Decode(Stream stream, Encoding? encoding = null, bool allowsBinary = false)
    {
        var bytes = Unpack(stream);
        var head = bytes.Sniff().ToArray();
        if (Array.Find(Marked, known => head.AsSpan().StartsWith(known.Preamble)) is { } marked)
        {
            bytes.ReadExactly(new byte[marked.Preamble.Length]);
            encoding = marked;
        }

        if (!allowsBinary && encoding is not (UnicodeEncoding or UTF32Encoding) && BinaryKind(head) is { } kind)
        {
            throw new IOException($"It is {kind}.");
        }

        return encoding is null or UTF8Encoding ? bytes
            : new PeekStream(Encoding.CreateTranscodingStream(bytes, encoding, Encoding.UTF8));
    }

    /// <summary>A small file with every line end as \n. Invalid UTF-8 is an error.</summary>
    public static string ReadAllText(string path)
    {
        using var file = Directory.Exists(path) ? throw new IOException("It is a directory.") : File.OpenRead(path);
        var (text, all, buffer) = (Decode(file), new MemoryStream(), new byte[16 << 10]);
        for (int read; (read = text.Read(buffer)) > 0;)
        {
            all.Write(buffer, 0, read);
            if (all.Length > MaxBytes)
            {
                throw new IOException($"It is larger than {MaxBytes >> 20} MiB.");
            }
        }

        var bytes = all.GetBuffer().AsSpan(0, (int)all.Length);
        foreach (var range in ((ReadOnlySpan<byte>)bytes).SplitAny("\r\n"u8))
        {
            if (!Utf8.IsValid(bytes[range]))
            {
                throw new IOException($"Line {LineEnds(bytes[..range.Start]) + 1}: {NotUtf8}. Save it as UTF-8.");
            }
        }

        return Encoding.UTF8.GetString(bytes).Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');
    }

    /// <summary>The lines of <see cref="ReadAllText"/>; an empty file has one empty line.</summary>
    public static string[] ReadAllLines(string path) => ReadAllText(path).Split('\n');

    /// <summary>Counts \n, \r\n and \r alone.</summary>
    public static int LineEnds(ReadOnlySpan<byte> text) =>
        text.Count((byte)'\n') + text.Count((byte)'\r') - text.Count("\r\n"u8);

    private static string? BinaryKind(byte[] head)
    {
        var text = Encoding.Latin1.GetString(head);
        var looksBinary = text.Count(letter => letter is < '\t' or (> '\r' and < ' ' and not '\e')) > 2 + (text.Length / 20);
        foreach (var (at, signature, kind) in Binaries)
        {
            if (text.Length > at && text.AsSpan(at).StartsWith(signature)
                && (looksBinary || !signature.All(char.IsAsciiLetterOrDigit) || text.AsSpan(at).StartsWith("BZh91AY&SY")))
            {
                return kind;
            }
        }

        return looksBinary ? "binary data, or UTF-16 without a byte order mark. Save text as UTF-8" : null;
    }
}
