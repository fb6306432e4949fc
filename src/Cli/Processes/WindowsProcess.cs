using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Trefoil.Cli.Processes;

/// <summary>Process handling on Windows, where a named event takes the place of SIGTERM.</summary>
[SupportedOSPlatform("windows")]
internal static class WindowsProcess
{
    private const int StandardInput = -10;
    private const int StandardOutput = -11;
    private const int StandardError = -12;

    /// <summary>Appends stdout and stderr to a file. The runtime's crash reports go there too.</summary>
    public static void RedirectOutput(string log)
    {
        // Reading SafeFileHandle moves the system's file pointer to the stream's position, the end.
        var file = new FileStream(log, FileMode.Append, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete)
            .SafeFileHandle;
        var handle = file.DangerousGetHandle();
        file.SetHandleAsInvalid(); // Stays open until the process ends.

        // Native code writes to descriptor 2 of the C library, managed code to the standard handles.
        if (_dup2(_open_osfhandle(handle, 0), 2) != 0
            || !SetStdHandle(StandardOutput, handle) || !SetStdHandle(StandardError, handle))
        {
            throw new IOException($"Cannot redirect output to '{log}'.");
        }
    }

    /// <summary>Keeps children from inheriting our streams, or a pipe from this command would never close.</summary>
    public static void KeepStreamsPrivate()
    {
        const int inherit = 1;
        foreach (var stream in (int[])[StandardInput, StandardOutput, StandardError])
        {
            _ = SetHandleInformation(GetStdHandle(stream), inherit, 0);
        }
    }

    /// <summary>Calls <paramref name="stop"/> when another process calls <see cref="RequestStop"/>.</summary>
    public static void OnStopRequest(Action stop) => ThreadPool.RegisterWaitForSingleObject(
        new EventWaitHandle(false, EventResetMode.ManualReset, StopEvent(Environment.ProcessId)),
        (_, _) => stop(), null, Timeout.Infinite, executeOnlyOnce: true);

    /// <summary>Asks a node to shut down; false if it is gone or belongs to another user.</summary>
    public static bool RequestStop(int pid)
    {
        try
        {
            using var stop = EventWaitHandle.OpenExisting(StopEvent(pid));
            return stop.Set();
        }
        catch (Exception e) when (e is WaitHandleCannotBeOpenedException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>Ends a process at once; false if it is gone or belongs to another user.</summary>
    public static bool Kill(int pid)
    {
        try
        {
            using var process = Process.GetProcessById(pid);
            process.Kill();
            return true;
        }
        catch (Exception e) when (e is ArgumentException or Win32Exception)
        {
            return false;
        }
    }

    private static string StopEvent(int pid) => $@"Global\trefoil-stop-{pid}";

    [DllImport("kernel32")]
    private static extern nint GetStdHandle(int stream);

    [DllImport("kernel32")]
    private static extern bool SetStdHandle(int stream, nint handle);

    [DllImport("kernel32")]
    private static extern bool SetHandleInformation(nint handle, int mask, int flags);

    [DllImport("ucrtbase")]
    private static extern int _open_osfhandle(nint handle, int flags);

    [DllImport("ucrtbase")]
    private static extern int _dup2(int from, int to);
}
