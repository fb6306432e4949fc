using Trefoil.Cli.Keys.Editing;
using Xunit;

namespace Trefoil.Unit.Cli.Keys;

public sealed class EditingTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    /// <summary>In the keys, ^X is Ctrl-X. In the result, | is the cursor.</summary>
    [Theory]
    [InlineData("ac^Bb", "ab|c")]
    [InlineData("a😀^B^B^F^D", "a|")]
    [InlineData("a😀^H", "a|")]
    [InlineData("set a  ^W^A^Y", "a  |set ")]
    [InlineData("abc^B^K^B^U", "|b")]
    [InlineData("^P^P^P^P", "set a 1|")]
    [InlineData("s^P^P", "set a 1|")]
    [InlineData("s^P^N", "s|")]
    [InlineData("^Ra^R^E0", "set a 10|")]
    [InlineData("x^Rget^G", "x|")]
    [InlineData("h\t", "hget|")]
    [InlineData("HGETA\t", "HGETALL |")]
    public void Keys_edit_the_line(string keys, string expected)
    {
        string[] commands = ["hget", "hgetall"];
        var editor = new LineEditor(
            ["set a 1", "get a", "set b 2"], typed =>
                [.. commands.Where(name => name.StartsWith(typed, StringComparison.OrdinalIgnoreCase))]);
        for (var i = 0; i < keys.Length; i++)
        {
            editor.Press(keys[i] == '^' ? new((char)(keys[++i] - '@'), (ConsoleKey)keys[i], false, false, control: true)
                : new(keys[i], keys[i] == '\t' ? ConsoleKey.Tab : ConsoleKey.None, false, false, false));
        }

        Assert.Equal(expected, editor.Text.Insert(editor.Cursor, "|"));
    }

    [Fact]
    public void A_long_line_scrolls_to_the_cursor() =>
        Assert.Equal("\r> 3456789\e[K\r> 3456789", LineView.Draw("> ", "0123456789", 10, "hint", width: 10));

    [Theory]
    [InlineData("AUTH secret")]
    [InlineData("\"\\x61uth\" secret")]
    [InlineData("auth \"secret")]
    [InlineData("hello 3 auth ann secret")]
    [InlineData("acl  SETUSER ann >secret")]
    [InlineData("config set maxmemory 1 requirepass x")]
    [InlineData("config set masterauth x")]
    [InlineData("migrate h 1 k 0 1 auth2 ann secret")]
    [InlineData(" set hidden 1")]
    public void The_history_keeps_no_secret(string line)
    {
        var history = new History(_file, Assert.Fail);

        Array.ForEach(["get a", line, "get a", "config set maxmemory 1"], history.Add);

        Assert.Equal(["get a", "config set maxmemory 1"], history.Lines);
        Assert.Equal(history.Lines, File.ReadAllLines(_file));
    }

    [Fact]
    public void The_history_file_is_private_and_bounded()
    {
        File.WriteAllLines(_file, Enumerable.Range(0, 3 * History.MostLines).Select(number => $"get {number}"));
        var history = new History(_file, Assert.Fail);
        Assert.Equal((History.MostLines, "get 2999"), (File.ReadAllLines(_file).Length, history.Lines[^1]));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(_file, File.GetUnixFileMode(_file) | UnixFileMode.OtherRead);
            history.Add("ping");
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_file));
        }
    }
}
