using System.IO.Compression;
using System.Text;
using Trefoil.Cli;

namespace Trefoil.Unit.Cli.Input;

/// <summary>One run of a verb on a file named room.txt, which its messages call "f".</summary>
internal sealed record FileRun(int Code, string Output, string Error)
{
    public static async Task<FileRun> OfAsync(string verb, byte[] content, string options)
    {
        var directory = Directory.CreateTempSubdirectory("trefoil-input-");
        try
        {
            var path = Path.Combine(directory.FullName, "room.txt");
            await File.WriteAllBytesAsync(path, content);
            using StringWriter output = new() { NewLine = "\n" }, error = new() { NewLine = "\n" };
            var code = await CommandLine.RunAsync(
                [.. verb.Split(' '), path, .. options.Split(' ', StringSplitOptions.RemoveEmptyEntries)], output, error);
            return new(code, output.ToString(), error.ToString().Replace(path, "f", StringComparison.Ordinal));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    public static byte[] Gzip(byte[] bytes)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.Fastest))
        {
            gzip.Write(bytes);
        }

        return packed.ToArray();
    }

    /// <summary>The same text as other programs save it.</summary>
    public static IEnumerable<byte[]> Spellings(string text)
    {
        var utf8 = Encoding.UTF8.GetBytes(text);
        foreach (var encoding in (Encoding[])[Encoding.UTF8, Encoding.Unicode, Encoding.BigEndianUnicode, Encoding.UTF32])
        {
            yield return encoding.GetBytes('\ufeff' + text);
        }

        yield return Encoding.UTF8.GetBytes(text.Replace('\n', '\r'));
        yield return Encoding.UTF8.GetBytes(text.Replace("\n", "\r\n", StringComparison.Ordinal));
        yield return Gzip(Encoding.Unicode.GetBytes('\ufeff' + text));
        yield return [.. Gzip(utf8[..5]), .. Gzip(utf8[5..])];
    }
}
