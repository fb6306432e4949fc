using System.Text;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Unit.Cli.Input;

public sealed class TextFileTests : IDisposable
{
    private readonly string _path = Path.GetTempFileName();

    public void Dispose() => File.Delete(_path);

    [Fact]
    public void A_text_is_the_same_however_it_was_saved() =>
        Assert.All(FileRun.Spellings("name = 'Küche'\nb = 1\n"), bytes => Assert.Equal("name = 'Küche'\nb = 1\n", Read(bytes)));

    [Theory]
    [InlineData("PK\u0003\u0004 and so on", "zip archive or a spreadsheet")]
    [InlineData("(\u00b5/\u00fd and so on", "zstd")]
    [InlineData("REDIS0011\u00fa\u0003\u0001\u0002\0\u0005", "kv import")]
    [InlineData("\u007fELF\u0002\u0001\u0001\0\0\0\0\0", "binary data")]
    [InlineData("a = 1\r\nb = 'K\u00fcche'", "Line 2: the text is not UTF-8; it may be Windows-1252")]
    [InlineData("b = \"\\\" # K\u00fcche\"", "Line 1: the text is not UTF-8")]
    [InlineData("pass#w\u00f6rt", "Line 1: the text is not UTF-8")]
    [InlineData("a = 1 # K\u00fcche", "Line 1: the text is not UTF-8")]
    [InlineData("a\0 \0=\0 \01\0", "UTF-16 without a byte order mark")]
    [InlineData("\u00ff\u00fea\0b", "truncated")]
    public void What_is_not_text_is_named(string latin1, string cause) =>
        Assert.Contains(cause, Assert.Throws<IOException>(() => Read(Encoding.Latin1.GetBytes(latin1))).Message, StringComparison.Ordinal);

    [Fact]
    public void Text_that_resembles_a_signature_is_read() => Assert.Equal("REDIS0ne", Read([.. "REDIS0ne"u8]));

    [Fact]
    public void Text_without_a_mark_is_read_in_the_encoding_that_is_named()
    {
        var text = TextFile.Decode(new MemoryStream(Encoding.Unicode.GetBytes("Küche")), TextFile.FindEncoding("utf-16"));

        Assert.Equal("Küche"u8, text.Peek(100));
    }

    [Fact]
    public void A_piped_command_with_a_value_in_utf16_keeps_its_bytes()
    {
        byte[] command = [.. "SET k "u8, .. Encoding.Unicode.GetBytes("a long enough value"), (byte)'\n'];
        var text = TextFile.Decode(new MemoryStream(command), allowsBinary: true);

        Assert.Equal(command, text.Peek(100).ToArray());
    }

    [Fact]
    public void Gzip_that_is_cut_anywhere_is_an_error()
    {
        var packed = FileRun.Gzip("room t=1 1\nroom t=2 2\n"u8.ToArray());
        Assert.All(Enumerable.Range(2, packed.Length - 2), length =>
            Assert.Equal("The gzip data is truncated or damaged.", Assert.Throws<IOException>(() => Read(packed[..length])).Message));
    }

    private string Read(byte[] bytes)
    {
        File.WriteAllBytes(_path, bytes);
        return TextFile.ReadAllText(_path);
    }
}
