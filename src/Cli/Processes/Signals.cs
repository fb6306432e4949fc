using System.Runtime.InteropServices;

namespace Trefoil.Cli.Processes;

/// <summary>Signals, or their equivalents on Windows.</summary>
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

    /// <summary>Ignores SIGHUP until the result is disposed. Null on Windows, which has no such signal.</summary>
    /// <remarks>
    /// Hooks for logs and certificates send it to servers, and systemd does not restart a service that it has ended.
    /// </remarks>
    public static IDisposable? IgnoreHangUp() => OperatingSystem.IsWindows()
        ? null
        : PosixSignalRegistration.Create(PosixSignal.SIGHUP, signal => signal.Cancel = true);

    /// <summary>Does so unless the output is a terminal. A command cannot write to one that has closed.</summary>
    public static IDisposable? IgnoreHangUpOfService() =>
        Console.IsOutputRedirected && Console.IsErrorRedirected ? IgnoreHangUp() : null;
}
