using System.Diagnostics;

namespace Trefoil.Cli.Processes;

/// <summary>Starts <c>trefoil serve</c> as a process of its own.</summary>
internal static class ServerProcess
{
    private const int PollMilliseconds = 5;
    private const int MaxPolls = 60_000 / PollMilliseconds;

    /// <summary>Starts a server with this configuration file; its output is appended to <paramref name="log"/>.</summary>
    /// <remarks>An <paramref name="attached"/> server stops when the caller ends; otherwise it outlives the caller.</remarks>
    /// <returns>The process, once it has written <paramref name="pidFile"/> or ended.</returns>
    public static Process Start(string configuration, string pidFile, string log, bool attached)
    {
        string[] command = [.. Self(), ChildNode.Flag, pidFile, log, "serve", "--config", configuration];
        var start = new ProcessStartInfo(command[0], command[1..])
        {
            // The node must not keep the caller's terminal or pipes open.
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            CreateNoWindow = true,
            WorkingDirectory = Path.GetDirectoryName(configuration)!,
        };
        if (attached)
        {
            start.ArgumentList.Add("--stop-with-stdin"); // The pipe closes however the parent ends.
        }

        // The environment outranks the file, and what was set for one node (a port) must not reach all of them.
        foreach (var name in start.Environment.Keys.Where(n => n.StartsWith("TREFOIL_", StringComparison.Ordinal)).ToList())
        {
            start.Environment.Remove(name);
        }

        if (OperatingSystem.IsWindows())
        {
            WindowsProcess.KeepStreamsPrivate();
        }

        File.Delete(pidFile);
        File.AppendAllText(log, "");
        var process = Process.Start(start)!;
        WaitForPidFile(process, pidFile, log);
        return process;
    }

    // A node cannot be found or stopped before it has written its pid, which is the first thing it does.
    private static void WaitForPidFile(Process process, string pidFile, string log)
    {
        for (var polls = 0; !File.Exists(pidFile); polls++)
        {
            if (polls == MaxPolls)
            {
                process.Kill();
            }

            if (process.WaitForExit(PollMilliseconds))
            {
                // A runtime that fails to start reports it before the node can redirect its output.
                File.AppendAllText(log, process.StandardError.ReadToEnd());
                return;
            }
        }
    }

    /// <summary>How this very program is started again: the executable alone, or the dotnet host and the assembly.</summary>
    private static string[] Self()
    {
        var host = Environment.ProcessPath!;
        var assembly = Path.Combine(AppContext.BaseDirectory, "trefoil.dll");
        return Path.GetFileNameWithoutExtension(host) == "dotnet" ? [host, assembly] : [host];
    }
}
