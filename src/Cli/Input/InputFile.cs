using System.Text;
using Trefoil.Cli.Output;
using Trefoil.Security;

namespace Trefoil.Cli.Input;

/// <summary>A data file or stdin, read as UTF-8. Reads throw an <see cref="IOException"/> with the cause.</summary>
internal sealed class InputFile(string name, Stream bytes, Encoding? encoding = null) : IDisposable
{
    public const string NotUtf8 = $"{TextFile.NotUtf8}: pass --encoding windows-1252, or save it as UTF-8";

    private const int HeadBytes = 64 << 10;

    private readonly long _start = bytes.CanSeek ? bytes.Position : 0;
    private Stream _bytes = bytes;
    private PeekStream? _text;
    private string? _head;
    private bool _isSpooled;

    public string Name => name;

    public bool IsStdin { get; private init; }

    /// <summary>The size on disk; 0 for a pipe.</summary>
    public long Length { get; } = bytes.CanSeek ? bytes.Length : 0;

    /// <summary>How much of <see cref="Length"/> is read.</summary>
    public long Position => Length > 0 ? _bytes.Position : 0;

    public Stream Text => Decoded;

    /// <summary>The first bytes, for format detection. Get this before reading <see cref="Text"/>.</summary>
    public string Head => _head ??= Encoding.UTF8.GetString(Decoded.Peek(HeadBytes));

    private PeekStream Decoded => _text ??= TextFile.Decode(_bytes, _isSpooled ? Encoding.UTF8 : encoding, _isSpooled);

    /// <summary>Opens a path, or stdin for "-".</summary>
    public static (InputFile? File, CliFailure? Failure) Open(string verb, string path, Encoding? encoding)
    {
        try
        {
            return path switch
            {
                "" => (null, CliFailure.Usage($"{verb}: the file name is empty; '-' is stdin.")),
                "-" => (new("stdin", Console.OpenStandardInput(), encoding) { IsStdin = true }, null),
                _ => (new(path, File.OpenRead(path), encoding), null),
            };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return (null, CliFailure.Usage($"{verb}: {path} cannot be read: {error.Message}"));
        }
    }

    /// <summary>Restarts the text, for a reader that makes several passes. A pipe is first copied to disk.</summary>
    public Stream Rewind()
    {
        if (!_bytes.CanSeek)
        {
            using var pipe = _bytes;
            var text = Decoded;
            (_bytes, _isSpooled) = (Spool.CreateFile(Path.GetTempPath()), true);
            text.CopyTo(_bytes);
        }

        (_bytes.Position, _text) = (_start, null);
        return Decoded;
    }

    public void Dispose() => _bytes.Dispose();
}
