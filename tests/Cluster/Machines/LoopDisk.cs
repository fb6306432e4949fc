using System.Runtime.InteropServices;
using System.Text.RegularExpressions;
using Microsoft.Win32.SafeHandles;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Machines;

/// <summary>An ext4 file system in a sparse image of its own, which can hang or lose what was not synced.</summary>
internal sealed partial class LoopDisk : IAsyncDisposable
{
    public const long UsualBytes = 4L << 30;

    private const string Prefix = "trefoil-disk";
    private const uint FiFreeze = 0xC0045877;
    private const uint FiThaw = 0xC0045878;
    private const uint Ext4Shutdown = 0x8004587D;
    private const int NoLogFlush = 2;
    private const int CloseOnExec = 0x80000;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    private readonly string _image;
    private readonly string _path;

    private LoopDisk(string image, string path) => (_image, _path) = (image, path);

    private bool IsMounted => Mounts().Any(mount => mount.Image == _image);

    public long FreeBytes => new DriveInfo(_path).AvailableFreeSpace;

    /// <summary>Mounts a new file system at a path. Skips the test where that is not permitted.</summary>
    public static async Task<LoopDisk> CreateAsync(string path, long bytes = UsualBytes)
    {
        Assert.SkipUnless(
            Environment.IsPrivilegedProcess, $"loop mounts need root, and the tests run as {Environment.UserName}");
        Assert.SkipUnless(File.Exists("/dev/loop-control"), "there are no loop devices here");
        var name = $"{Prefix}-{Environment.ProcessId}-{Path.GetRandomFileName()}";
        var disk = new LoopDisk(Path.Combine(Path.GetTempPath(), name), path);
        try
        {
            using (var image = File.Create(disk._image))
            {
                image.SetLength(bytes);
            }

            (await Tool.RunAsync("/usr/sbin/mkfs.ext4", "-qm0", "-E", "lazy_journal_init,nodiscard", disk._image)).Ok();
            var mount = await disk.MountAsync();
            Assert.SkipWhen(
                Regex.IsMatch(mount.Error, "not permitted|permission denied", RegexOptions.IgnoreCase),
                $"loop mounts are not permitted here: {mount.Error.Trim()}");
            mount.Ok();
            return disk;
        }
        catch
        {
            await disk.DisposeAsync();
            throw;
        }
    }

    /// <summary>A run that was killed could not clean up. Its images name the process that they belonged to.</summary>
    public static async Task RemoveAbandonedAsync()
    {
        foreach (var (_, path, image) in Mounts())
        {
            if (Regex.Match(image, $@"/{Prefix}-(\d+)-\w{{8}}\.\w{{3}}$") is { Success: true } name
                && !Directory.Exists($"/proc/{name.Groups[1].Value}"))
            {
                new LoopDisk(image, path).Thaw();
                await Tool.RunAsync("umount", "--lazy", path);
                File.Delete(image);
            }
        }
    }

    /// <summary>Takes all other space with a file that is never written, in place of that of an earlier call.</summary>
    public void LeaveFree(long bytes)
    {
        Assert.True(IsMounted, $"{_path} is not this disk");
        var ballast = Path.Combine(_path, "ballast");
        File.Delete(ballast);
        var size = Math.Max(0, FreeBytes - bytes);
        File.OpenHandle(ballast, FileMode.CreateNew, FileAccess.Write, preallocationSize: size).Dispose();
    }

    /// <summary>Every write blocks until <see cref="Thaw"/>, and its process cannot be killed meanwhile.</summary>
    public void Freeze() => Assert.Equal(0, Control(FiFreeze, 0));

    /// <summary>Does nothing unless the disk is frozen.</summary>
    public void Thaw() => Control(FiThaw, 0);

    /// <summary>Nothing more reaches the image, not even the journal: the power failure of xfstests.</summary>
    public void CutPower() => Assert.Equal(0, Control(Ext4Shutdown, NoLogFlush));

    /// <summary>Drops the page cache and replays the journal, as a boot does.</summary>
    public async Task RemountAsync()
    {
        await UnmountAsync();
        (await MountAsync()).Ok();
    }

    public async ValueTask DisposeAsync()
    {
        Thaw();
        await UnmountAsync();
        File.Delete(_image);
    }

    /// <summary>The loop mounts of this namespace.</summary>
    private static List<(string Id, string Path, string Image)> Mounts() =>
    [
        .. File.ReadAllLines("/proc/self/mountinfo").Select(line => line.Split(' '))
            .Select(fields => (Id: fields[0], Path: fields[4], Image: ImageOf(fields[2])))
            .Where(mount => mount.Image.Length > 0),
    ];

    private static string ImageOf(string device)
    {
        try
        {
            var file = $"/sys/dev/block/{device}/loop/backing_file";
            return File.Exists(file) ? File.ReadAllText(file).TrimEnd() : "";
        }
        catch (IOException)
        {
            return ""; // Another test has just detached it.
        }
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "ioctl", SetLastError = true)]
    private static partial int Ioctl(SafeFileHandle handle, nuint request, ref int argument);

    /// <summary>The loop device detaches itself when it is unmounted.</summary>
    private Task<ToolResult> MountAsync() =>
        Tool.RunAsync("mount", "-o", "loop,noinit_itable", _image, Directory.CreateDirectory(_path).FullName);

    private async Task UnmountAsync()
    {
        if (IsMounted)
        {
            // Busy while a child of another test is between fork and exec with a copy of a descriptor.
            await Eventually.See(
                "umount", "success", () => Tool.RunAsync("umount", _path), result => result.ExitCode == 0, Deadline);

            // This also unmounts it in mount namespaces that were copied meanwhile, as by `ip netns exec`.
            Directory.Delete(_path);
            await Eventually.Equals("the loop device", "", async () =>
                (await Tool.RunAsync("/usr/sbin/losetup", "--associated", _image)).Ok().Output, Deadline);
        }
    }

    /// <summary>Returns 0 or errno, or -1 without a call if the path is not a mount of this image.</summary>
    /// <remarks>On a bare mount point these requests would hit the machine's own file system.</remarks>
    private int Control(uint request, int argument)
    {
        if (Open(_path, CloseOnExec) is not (>= 0 and var descriptor))
        {
            return -1;
        }

        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        var id = Regex.Match(File.ReadAllText($"/proc/self/fdinfo/{descriptor}"), @"mnt_id:\s*(\d+)").Groups[1].Value;
        return !Mounts().Any(mount => mount.Id == id && mount.Image == _image) ? -1
            : Ioctl(handle, request, ref argument) == 0 ? 0
            : Marshal.GetLastPInvokeError();
    }
}
