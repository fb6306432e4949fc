using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Trefoil.Security;

/// <summary>Files with secrets, which only their owner may read.</summary>
internal static partial class PrivateFile
{
    private const int Interrupted = 4;

    /// <summary>Replaces a file atomically. It has mode 0600 from its first byte on.</summary>
    public static void Write(string path, string text) => Write(path, file => file.Write(Encoding.UTF8.GetBytes(text)));

    /// <inheritdoc cref="Write(string, string)"/>
    public static void Write(string path, Action<Stream> write)
    {
        var options = new FileStreamOptions { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        var temporary = path + ".tmp";
        Directory.CreateDirectory(Path.GetDirectoryName(Path.GetFullPath(path))!);
        File.Delete(temporary);
        try
        {
            using (var file = new FileStream(temporary, options))
            {
                write(file);
                Sync(file);
            }

            File.Move(temporary, path, overwrite: true);
        }
        catch
        {
            Discard(temporary);
            throw;
        }
    }

    /// <summary>True if users other than the owner may read the file.</summary>
    public static bool IsExposed(string path) => !OperatingSystem.IsWindows() && File.Exists(path)
        && (File.GetUnixFileMode(path) & (UnixFileMode.GroupRead | UnixFileMode.OtherRead)) != 0;

    /// <summary>On Unix, .NET does not report a failed fsync. Its own call follows, for F_FULLFSYNC on macOS.</summary>
    private static void Sync(FileStream file)
    {
        file.Flush();
        while (!OperatingSystem.IsWindows() && FSync(file.SafeFileHandle) != 0)
        {
            if (Marshal.GetLastPInvokeError() != Interrupted)
            {
                throw new IOException($"fsync of '{file.Name}' failed: {Marshal.GetLastPInvokeErrorMessage()}.");
            }
        }

        file.Flush(flushToDisk: true);
    }

    private static void Discard(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (IOException)
        {
            // The first failure is the one to report, and the next write deletes the file.
        }
    }

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int FSync(SafeFileHandle handle);
}
