using System.Diagnostics;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Verbs;

/// <summary>A shell command on a terminal that <c>script</c> provides.</summary>
internal sealed class PseudoTerminal(string command) : IDisposable
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly Process _process =
        Tool.Start("env", "TERM=xterm", "SHELL=/bin/sh", "script", "-qec", command, "/dev/null");
    private string _unread = "";

    /// <summary>Types keys, then reads until each of the texts has appeared, in order.</summary>
    public async Task TypeAsync(string keys, params string[] expected)
    {
        await _process.StandardInput.WriteAsync(keys);
        var buffer = new char[4096];
        foreach (var text in expected)
        {
            while (!_unread.Contains(text, StringComparison.Ordinal))
            {
                var reading = _process.StandardOutput.ReadAsync(buffer, 0, buffer.Length);
                await ((Task)reading.WaitAsync(Deadline)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                _unread += reading.IsCompleted && await reading is > 0 and var count
                    ? new string(buffer, 0, count)
                    : throw new TimeoutException($"expected '{text}', and the terminal shows: {_unread}");
            }

            _unread = _unread[(_unread.IndexOf(text, StringComparison.Ordinal) + text.Length)..];
        }
    }

    public async Task<int> ExitCodeAsync()
    {
        await _process.WaitForExitAsync().WaitAsync(Deadline);
        return _process.ExitCode;
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
    }
}
