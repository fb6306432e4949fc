using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Trefoil.Storage.Files;

/// <summary>Keeps a second process out of a data directory, by flock on its <c>LOCK</c> file.</summary>
/// <remarks>The kernel releases it when the process ends, however it ends, so a stale file never has to be removed.</remarks>
internal sealed partial class DirectoryLock : IDisposable
{
    private const string FileName = "LOCK";
    private const int Exclusive = 2;
    private const int NonBlocking = 4;
    private const int Unlock = 8;
    private readonly SafeFileHandle _handle;

    private DirectoryLock(SafeFileHandle handle) => _handle = handle;

    /// <summary>Takes the lock of <paramref name="directory"/> (created if missing), or says who holds it.</summary>
    /// <returns>The lock to keep for the life of the process, or null and the text of the refusal.</returns>
    public static DirectoryLock? TryAcquire(string directory, out string refusal)
    {
        OwnerOnly.Create(directory);
        var path = Path.Combine(directory, FileName);
        var handle = OpenUnlocked(path);
        if (handle.IsInvalid || (!OperatingSystem.IsWindows() && Flock(handle, Exclusive | NonBlocking) != 0))
        {
            refusal = $"The data directory '{directory}' is in use by another process{Holder(handle)}. "
                + "Stop it, or give this one a data_dir of its own.";
            handle.Dispose();
            return null;
        }

        OwnerOnly.Close(handle);
        RandomAccess.SetLength(handle, 0);
        RandomAccess.Write(handle, Encoding.ASCII.GetBytes($"{Environment.ProcessId}\n"), 0);
        refusal = "";
        return new DirectoryLock(handle);
    }

    /// <summary>Releases the lock.</summary>
    public void Dispose()
    {
        // Closing is not enough: a child process shares the lock from its fork until its exec.
        if (!OperatingSystem.IsWindows() && !_handle.IsClosed)
        {
            _ = Flock(_handle, Unlock);
        }

        _handle.Dispose();
    }

    /// <summary>Opens by the system call: the runtime takes a flock of its own, with any FileShare, on what it opens to write.</summary>
    private static SafeFileHandle OpenUnlocked(string path)
    {
        if (OperatingSystem.IsWindows())
        {
            try
            {
                return File.OpenHandle(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
            }
            catch (IOException)
            {
                return new SafeFileHandle();
            }
        }

        const int readWrite = 2;
        var closeOnExec = OperatingSystem.IsMacOS() ? 0x1000000 : 0x80000;
        CreateIfMissing(path);
        var handle = OpenPath(path, readWrite | closeOnExec);
        return handle >= 0
            ? new SafeFileHandle(handle, ownsHandle: true)
            : throw new IOException($"Cannot open '{path}': {Marshal.GetLastPInvokeErrorMessage()}.");
    }

    /// <summary>O_CREAT needs the variadic mode of open, which P/Invoke cannot pass on Apple's arm64.</summary>
    private static void CreateIfMissing(string path)
    {
        try
        {
            File.OpenHandle(path, FileMode.CreateNew, FileAccess.Write, FileShare.ReadWrite).Dispose();
        }
        catch (IOException) when (File.Exists(path))
        {
            // From an earlier run, or another process was first.
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException($"Cannot open '{path}': Permission denied.", error);
        }
    }

    private static string Holder(SafeFileHandle handle)
    {
        if (handle.IsInvalid)
        {
            return "";
        }

        var bytes = new byte[16];
        var count = RandomAccess.Read(handle, bytes, 0);
        var text = Encoding.ASCII.GetString(bytes, 0, count).Trim();
        return text.Length == 0 ? "" : $" (pid {text})";
    }

    [LibraryImport("libc", EntryPoint = "flock", SetLastError = true)]
    private static partial int Flock(SafeFileHandle handle, int operation);

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenPath(string path, int flags);
}
