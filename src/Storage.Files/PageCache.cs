using System.Runtime.InteropServices;

namespace Trefoil.Storage.Files;

/// <summary>Names the page cache behind a directory. While the name stays the same, unsynced writes are still there.</summary>
/// <remarks>
/// The cache ends with the machine's boot, and with the mount of the file system, as when a volume is attached again.
/// The kernel's directory for a mounted file system, such as /sys/fs/ext4/sda1, is created by each mount and is the same
/// in every container. Without one the mount's id stands in, which also changes when a container restarts. It counts
/// only if the kernel never uses it again.
/// </remarks>
internal static partial class PageCache
{
    private static readonly string[] FileSystems = ["ext4", "xfs", "f2fs"];

    /// <summary>Bits of the mask of <c>statx</c>.</summary>
    [Flags]
    internal enum StatFields : uint
    {
        Inode = 0x100,

        /// <summary>An id that a later mount may get again.</summary>
        MountId = 0x1000,

        /// <summary>Since Linux 6.8.</summary>
        UniqueMountId = 0x4000,
    }

    /// <summary>Empty if the system does not tell.</summary>
    public static string NameOf(string directory, StatFields asked = StatFields.UniqueMountId)
    {
        try
        {
            if (!OperatingSystem.IsLinux() || Stat(directory, asked) is not { } mount)
            {
                return "";
            }

            var link = new FileInfo($"/sys/dev/block/{mount.DeviceMajor}:{mount.DeviceMinor}").LinkTarget;
            var instance = FileSystems
                .Select(type => link is null ? null
                    : Stat($"/sys/fs/{type}/{Path.GetFileName(link)}", StatFields.Inode))
                .FirstOrDefault(found => found is not null);
            var boot = File.ReadAllText("/proc/sys/kernel/random/boot_id").Trim();
            return instance is { Inode: var inode } ? $"{boot} sysfs {inode}"
                : mount.Filled.HasFlag(StatFields.UniqueMountId) ? $"{boot} mount {mount.MountId}"
                : "";
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or EntryPointNotFoundException)
        {
            return "";
        }
    }

    private static Statx? Stat(string path, StatFields asked)
    {
        const int WorkingDirectory = -100;
        return StatX(WorkingDirectory, path, 0, asked, out var found) == 0 ? found : null;
    }

    [LibraryImport("libc", EntryPoint = "statx", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int StatX(int directory, string path, int flags, StatFields mask, out Statx result);

    /// <summary><c>struct statx</c>, which is the same on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    private struct Statx
    {
        [FieldOffset(0)] public StatFields Filled;
        [FieldOffset(32)] public ulong Inode;
        [FieldOffset(136)] public uint DeviceMajor;
        [FieldOffset(140)] public uint DeviceMinor;
        [FieldOffset(144)] public ulong MountId;
    }
}
