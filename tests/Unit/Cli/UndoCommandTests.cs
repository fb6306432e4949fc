using System.Diagnostics;
using Trefoil.Cli.Backup;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class UndoCommandTests
{
    [Theory]
    [InlineData("")]
    [InlineData("s3://bucket/a.b")]
    [InlineData("it's $(echo no) `echo no` \"é\" \\ * ~ !")]
    [InlineData("two\nlines '\u001b[2J\u202e")]
    public async Task A_shell_reads_a_name_in_an_undoing_command_as_it_is(string name)
    {
        var word = LogOutcome.Quoted(name);
        using var shell = Process.Start(
            new ProcessStartInfo("bash", ["-c", $"printf %s {word}"]) { RedirectStandardOutput = true })!;

        Assert.Equal(name, await shell.StandardOutput.ReadToEndAsync(TestContext.Current.CancellationToken));
        Assert.DoesNotContain(word, char.IsControl);
    }
}
