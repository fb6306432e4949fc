using System.Collections.Concurrent;
using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Backup;

/// <summary>A command that runs while the test goes on.</summary>
internal sealed class BackgroundVerb : IDisposable
{
    private readonly Process _process;
    private readonly string _command;
    private readonly Task<string> _output;
    private readonly ConcurrentQueue<string?> _errors = [];

    /// <param name="arguments">Those of <c>env</c>, which becomes the command.</param>
    public BackgroundVerb(string[] arguments)
    {
        (_process, _command) = (Tool.Start("env", arguments), string.Join(' ', arguments));
        _output = _process.StandardOutput.ReadToEndAsync();
        _process.ErrorDataReceived += (_, line) => _errors.Enqueue(line.Data);
        _process.BeginErrorReadLine();
    }

    public string Errors => string.Join('\n', _errors);

    /// <summary>Waits until stderr has the text.</summary>
    public async Task SaysAsync(string text)
    {
        await Eventually.See(_command, text, () => Task.FromResult(Errors),
            said => said.Contains(text, StringComparison.Ordinal) || _process.HasExited, Site.Deadline);
        if (_process.HasExited)
        {
            Assert.Contains(text, (await EndAsync()).Error, StringComparison.Ordinal);
        }
    }

    public Task<ToolResult> TerminateAsync()
    {
        Cli.Processes.Signals.Terminate(_process.Id);
        return EndAsync();
    }

    public Task<ToolResult> KillAsync()
    {
        _process.Kill();
        return EndAsync();
    }

    public async Task<ToolResult> EndAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(2 * Site.Deadline);
        return new(_command, _process.ExitCode, await _output, Errors);
    }

    public void Dispose()
    {
        _process.Kill();
        _process.WaitForExit();
        _process.Dispose();
        TestContext.Current.TestOutputHelper?.WriteLine($"--- {_command}\n{Errors}");
    }
}
