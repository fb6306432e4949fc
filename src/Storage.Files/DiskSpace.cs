using System.Runtime.InteropServices;

namespace Trefoil.Storage.Files;

/// <summary>Measures the file system that holds a directory.</summary>
/// <remarks>
/// On Linux, <see cref="DriveInfo"/> multiplies the blocks by the preferred size of a transfer (<c>f_bsize</c>), but
/// they are counted in fragments (<c>f_frsize</c>). On virtiofs the first can be 256 times the second.
/// </remarks>
internal static partial class DiskSpace
{
    /// <summary>The bytes that an unprivileged user can still write, and the total; null if unavailable.</summary>
    public static (long Free, long Size)? Of(string directory)
    {
        if (OperatingSystem.IsLinux() && Environment.Is64BitProcess)
        {
            return StatVfs(directory, out var found) == 0
                ? (found.BytesOf(found.AvailableBlocks), found.BytesOf(found.Blocks))
                : null;
        }

        try
        {
            var drive = new DriveInfo(Path.GetFullPath(directory));
            return (drive.AvailableFreeSpace, drive.TotalSize);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return null;
        }
    }

    [LibraryImport("libc", EntryPoint = "statvfs", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatVfs(string path, out FileSystem result);

    /// <summary><c>struct statvfs</c> of 64-bit Linux.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 112)]
    private struct FileSystem
    {
        [FieldOffset(8)] public ulong FragmentBytes;
        [FieldOffset(16)] public ulong Blocks;
        [FieldOffset(32)] public ulong AvailableBlocks;

        public readonly long BytesOf(ulong blocks) => long.CreateSaturating((UInt128)blocks * FragmentBytes);
    }
}
