using System.Collections.Concurrent;
using System.Diagnostics;
using Xunit;

namespace Trefoil.Cluster.Harness;

/// <summary>A program that runs beside a test. It collects the output, and disposing it kills the program.</summary>
internal sealed class ChildProcess : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private readonly Process _process;
    private readonly string _command;
    private readonly ConcurrentQueue<(bool IsError, string Text)> _lines = [];
    private readonly TaskCompletionSource _firstLine = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private bool _isDisposed;

    /// <param name="process">One that <see cref="Tool"/> has just started.</param>
    public ChildProcess(Process process)
    {
        _process = process;
        _command = string.Join(' ', [process.StartInfo.FileName, .. process.StartInfo.ArgumentList]);
        process.OutputDataReceived += (_, line) => Collect(isError: false, line.Data);
        process.ErrorDataReceived += (_, line) => Collect(isError: true, line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public int Pid => _process.Id;

    public bool HasExited => _isDisposed || _process.HasExited;

    /// <summary>Both output streams so far.</summary>
    public IEnumerable<string> Lines => _lines.Select(line => line.Text);

    public string Log => string.Join('\n', Lines);

    public string Errors => TextOf(isError: true);

    /// <summary>Completes at the first line of output, or at its end.</summary>
    public Task FirstLine => _firstLine.Task;

    public static ChildProcess Start(string program, params string[] arguments) => new(Tool.Start(program, arguments));

    /// <summary>Waits for a text in the output, and fails as soon as the program has ended without it.</summary>
    public async Task LogsAsync(string text) =>
        Assert.True(await TryLogsAsync(text), $"{_command} ended without printing '{text}':\n{Log}");

    /// <summary>Waits for a text in the output; false if the program has ended without it.</summary>
    public async Task<bool> TryLogsAsync(string text)
    {
        await Eventually.See(_command, text, () => Task.FromResult(Log), _ => IsLogged() || HasExited, Deadline);
        if (!IsLogged() && !_isDisposed)
        {
            await EndAsync(); // The last lines may still be in the pipes.
        }

        return IsLogged();

        bool IsLogged() => Log.Contains(text, StringComparison.Ordinal);
    }

    public Task SignalAsync(string signal) => Tool.SignalAsync(Pid, signal);

    /// <summary>Waits until the program ends by itself.</summary>
    public async Task<ToolResult> EndAsync(TimeSpan? deadline = null)
    {
        await _process.WaitForExitAsync().WaitAsync(deadline ?? Deadline);
        return new(_command, _process.ExitCode, TextOf(isError: false), Errors);
    }

    /// <summary>Sends SIGTERM, and waits for the end.</summary>
    public Task<ToolResult> TerminateAsync(TimeSpan? deadline = null)
    {
        Cli.Processes.Signals.Terminate(Pid);
        return EndAsync(deadline);
    }

    /// <summary>Sends SIGKILL, and returns when the process is gone.</summary>
    public void Kill()
    {
        if (!_isDisposed)
        {
            _process.Kill();
            _process.WaitForExit();
        }
    }

    public void Dispose()
    {
        Kill();
        _isDisposed = true;
        _process.Dispose();
    }

    private string TextOf(bool isError) =>
        string.Concat(_lines.Where(line => line.IsError == isError).Select(line => line.Text + '\n'));

    private void Collect(bool isError, string? line)
    {
        if (line is not null)
        {
            _lines.Enqueue((isError, line));
        }

        _firstLine.TrySetResult();
    }
}
