using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Trefoil.Cli.Processes;

/// <summary>The process calls of Linux and macOS that the runtime does not offer.</summary>
internal static class UnixProcess
{
    /// <summary>Appends stdout and stderr to an existing file. The runtime's crash reports go there too.</summary>
    public static void RedirectOutput(string log)
    {
        const int writeOnly = 1;
        var append = OperatingSystem.IsLinux() ? 0x400 : 0x8;
        using var file = Open(log, writeOnly | append);
        if (dup2(file, 1) < 0 || dup2(file, 2) < 0)
        {
            throw new IOException($"Cannot redirect output to '{log}': {Marshal.GetLastPInvokeErrorMessage()}.");
        }
    }

    /// <summary>Starts a new session, which the terminal's hang-up and Ctrl-C do not reach.</summary>
    public static void LeaveTerminal() => _ = setsid();

    /// <summary>Sends a signal; false if there is no such process. Never addresses init or a process group.</summary>
    public static bool Signal(int pid, int signal) => pid > 1 && kill(pid, signal) == 0;

    private static SafeFileHandle Open(string path, int flags) =>
        open(Encoding.UTF8.GetBytes(path + '\0'), flags) is >= 0 and var descriptor
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw new IOException($"Cannot open '{path}': {Marshal.GetLastPInvokeErrorMessage()}.");

    [DllImport("libc", SetLastError = true)]
    private static extern int open(byte[] path, int flags);

    [DllImport("libc", SetLastError = true)]
    private static extern int dup2(SafeFileHandle from, int to);

    [DllImport("libc")]
    private static extern int setsid();

    [DllImport("libc")]
    private static extern int kill(int pid, int signal);
}
