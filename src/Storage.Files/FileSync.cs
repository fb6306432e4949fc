using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Trefoil.Storage.Files;

/// <summary>The only calls of fsync and its kin.</summary>
internal static partial class FileSync
{
    private const int Interrupted = 4, Invalid = 22, NoSuchControl = 25, NotSupportedOnMac = 45;
    private const int FullFSync = 51;

    /// <summary>Syncs a file's data and what is needed to read it back (its length), not its times.</summary>
    public static void Data(SafeFileHandle handle, string path)
    {
        if (OperatingSystem.IsWindows())
        {
            FlushToDisk(handle, path);
            return;
        }

        while ((OperatingSystem.IsLinux() ? FDataSync(handle) : FullSync(handle)) != 0)
        {
            ThrowUnlessInterrupted(path);
        }
    }

    /// <summary>Syncs the names in a directory. Windows has no such call and needs none.</summary>
    public static void Directory(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            return;
        }

        using var handle = OpenDirectory(path);
        while (FSync(handle) != 0)
        {
            ThrowUnlessInterrupted(path);
        }
    }

    private static SafeFileHandle OpenDirectory(string path)
    {
        const int readOnly = 0;
        var descriptor = OpenPath(path, readOnly);
        return descriptor >= 0
            ? new SafeFileHandle(descriptor, ownsHandle: true)
            : throw new IOException($"Cannot open the directory '{path}': {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    /// <summary>An interrupted call has not run, so repeating it is not the retry that DiskFailure forbids.</summary>
    private static void ThrowUnlessInterrupted(string path)
    {
        if (Marshal.GetLastPInvokeError() != Interrupted)
        {
            throw new DiskFailure($"fsync of '{path}' failed: {Marshal.GetLastPInvokeErrorMessage()}.");
        }
    }

    /// <summary>
    /// On macOS fsync alone does not reach the medium, but some network file systems have nothing more.
    /// </summary>
    private static int FullSync(SafeFileHandle handle) =>
        !OperatingSystem.IsMacOS() ? FSync(handle)
        : FileControl(handle, FullFSync) != -1 ? 0
        : Marshal.GetLastPInvokeError() is Invalid or NoSuchControl or NotSupportedOnMac ? FSync(handle)
        : -1;

    /// <summary>Only for Windows: on Unix, .NET does not report a failure of this call.</summary>
    private static void FlushToDisk(SafeFileHandle handle, string path)
    {
        try
        {
            RandomAccess.FlushToDisk(handle);
        }
        catch (IOException error)
        {
            throw new DiskFailure($"fsync of '{path}' failed: {error.Message}", error);
        }
    }

    [LibraryImport("libc", EntryPoint = "fdatasync", SetLastError = true)]
    private static partial int FDataSync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle handle);

    [LibraryImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static partial int FileControl(SafeFileHandle handle, int command);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenPath(string path, int flags);
}
