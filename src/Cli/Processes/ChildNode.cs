namespace Trefoil.Cli.Processes;

/// <summary>The entry point of a node that <see cref="ServerProcess"/> started.</summary>
internal static class ChildNode
{
    /// <summary>The first argument of such a process. The pid file, the log and the command line follow.</summary>
    public const string Flag = "--child-node";

    /// <summary>Detaches from the parent, writes the pid file and runs <paramref name="command"/>.</summary>
    public static async Task<int> RunAsync(string pidFile, string log, Func<CancellationToken, Task<int>> command)
    {
        var stop = new CancellationTokenSource(); // Not disposed: a stop request can arrive until the process ends.
        if (OperatingSystem.IsWindows())
        {
            WindowsProcess.RedirectOutput(log);
            WindowsProcess.OnStopRequest(stop.Cancel);
        }
        else
        {
            UnixProcess.RedirectOutput(log);
            UnixProcess.LeaveTerminal();
        }

        PidLock.Acquire(pidFile);

        // Console caches its handles, so it must not be used before the redirection.
        return await command(stop.Token);
    }
}
