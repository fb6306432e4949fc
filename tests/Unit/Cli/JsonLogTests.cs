using System.Text.Json;
using Trefoil.Cli;
using Trefoil.Cli.Output;
using Trefoil.Cli.Serve;
using Xunit;

namespace Trefoil.Unit.Cli;

public sealed class JsonLogTests
{
    [Fact]
    public void Any_text_stays_one_line_without_control_characters()
    {
        const string Text = "a\"}\n{\u001b[2J\u009b\u2028é";
        using var output = new StringWriter();

        JsonLog.Report(CliFailure.Failed(Text + '\ud800'), output);

        var line = output.ToString()[..^1];
        Assert.DoesNotContain(line, character => char.IsControl(character) || character == '\u2028');
        Assert.Equal(Text + '\ufffd', JsonElement.Parse(line).GetProperty("message").GetString());
    }

    [Theory]
    [InlineData("serve", "--otlp-endpoint", "http://me:hunter2@127.0.0.1", "otlp_endpoint must be")]
    [InlineData("start", "--otlp-endpoint", "hunter2:4318", "otlp_endpoint must be")]
    [InlineData("gateway", "--otlp-headers", "hunter2", "otlp_headers must be")]
    [InlineData("serve", "--otlp-headers", "a=hunter2%0d%0ab: c", "otlp_headers must be")]
    [InlineData("serve", "--bind", "nowhere", "bind must be")]
    [InlineData("gateway", "--bind", "127.0.0.1", "--seeds is missing")]
    public async Task A_failure_to_start_is_one_object_without_secrets(string verb, string flag, string value, string text)
    {
        using StringWriter output = new(), error = new();

        var exit = await CommandLine.RunAsync([verb, "--log-format", "json", flag, value], output, error);

        var entry = JsonElement.Parse(output.ToString());
        Assert.Equal((ExitCodes.Usage, ""), (exit, error.ToString()));
        Assert.Equal("critical", entry.GetProperty("level").GetString());
        Assert.Equal(exit, entry.GetProperty("fields").GetProperty("exit_code").GetInt32());
        Assert.Contains(text, entry.GetProperty("message").GetString(), StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", output.ToString(), StringComparison.Ordinal);
    }
}
