using System.Globalization;

namespace Trefoil.Cli.Processes;

/// <summary>A pid file that is valid only while its process holds a lock on the file <c>NAME.lock</c>.</summary>
/// <remarks>The system releases the lock however the process ends, so a recycled pid is never reported.</remarks>
internal static class PidLock
{
    private const string Suffix = ".lock";

    // How the runtime reports a locked file: ERROR_SHARING_VIOLATION or EWOULDBLOCK.
    private static readonly int Locked =
        OperatingSystem.IsWindows() ? unchecked((int)0x80070020) : OperatingSystem.IsLinux() ? 11 : 35;

    /// <summary>Takes the lock until this process ends, then writes the pid file, which must not exist.</summary>
    public static void Acquire(string pidFile)
    {
        File.OpenHandle(pidFile + Suffix, FileMode.OpenOrCreate, FileAccess.Write, FileShare.None)
            .SetHandleAsInvalid(); // Keeps the finalizer from closing it.
        File.WriteAllText(pidFile + ".new", string.Create(CultureInfo.InvariantCulture, $"{Environment.ProcessId}\n"));
        File.Move(pidFile + ".new", pidFile, overwrite: true);
    }

    /// <summary>The pid in the file if that node still runs, otherwise null.</summary>
    public static int? RunningPid(string pidFile)
    {
        try
        {
            return Parse(File.ReadAllText(pidFile)) is { } pid && IsLocked(pidFile + Suffix) ? pid : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static bool IsLocked(string path)
    {
        try
        {
            File.OpenHandle(path).Dispose();
            return false;
        }
        catch (IOException e)
        {
            return e.HResult == Locked;
        }
    }

    private static int? Parse(string text) =>
        int.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var pid) ? pid : null;
}
