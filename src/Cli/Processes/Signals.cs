namespace Trefoil.Cli.Processes;

/// <summary>SIGTERM and SIGKILL, or their equivalents on Windows.</summary>
internal static class Signals
{
    private const int SigKill = 9;
    private const int SigTerm = 15;

    /// <summary>Asks the process to stop in good order. False if there is no such process.</summary>
    public static bool Terminate(int pid) =>
        OperatingSystem.IsWindows() ? WindowsProcess.RequestStop(pid) : UnixProcess.Signal(pid, SigTerm);

    /// <summary>Ends the process at once. False if there is no such process.</summary>
    public static bool KillNow(int pid) =>
        OperatingSystem.IsWindows() ? WindowsProcess.Kill(pid) : UnixProcess.Signal(pid, SigKill);
}
