using System.Runtime.InteropServices;

namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>Address space from the operating system, and advice about its pages.</summary>
internal static unsafe partial class SystemMemory
{
    private const int LinuxDontNeed = 4;
    private const int MacFree = 5;
    private const int LinuxHugePage = 14;
    private const int LinuxNoHugePage = 15;

    /// <summary>Uninitialized memory, which becomes resident when it is touched.</summary>
    public static byte* Reserve(long size, int alignment)
    {
        var address = (byte*)NativeMemory.AlignedAlloc((nuint)size, (nuint)alignment);
        if (((ulong)address + (ulong)size) >> BucketPage.AddressBits != 0)
        {
            NativeMemory.AlignedFree(address);
            throw new PlatformNotSupportedException("The key store needs addresses of at most 48 bits.");
        }

        return address;
    }

    /// <summary>Undoes <see cref="Reserve"/>. The C library may keep the range, so its pages are discarded.</summary>
    public static void Release(byte* address, long size)
    {
        Discard(address, size);
        NativeMemory.AlignedFree(address);
    }

    /// <summary>Returns a range's whole pages to the OS. It stays accessible, with undefined contents.</summary>
    public static void Discard(byte* address, long size)
    {
        var mask = (nuint)Environment.SystemPageSize - 1;
        var (first, end) = (((nuint)address + mask) & ~mask, ((nuint)address + (nuint)size) & ~mask);
        if (first < end)
        {
            _ = OperatingSystem.IsWindows()
                ? DiscardVirtualMemory(first, end - first)
                : Advise(first, end - first, OperatingSystem.IsLinux() ? LinuxDontNeed : MacFree);
        }
    }

    /// <summary>Asks Linux for transparent huge pages in a range, or for no new ones.</summary>
    public static void UseHugePages(byte* address, long size, bool use)
    {
        if (OperatingSystem.IsLinux())
        {
            _ = Advise((nuint)address, (nuint)size, use ? LinuxHugePage : LinuxNoHugePage);
        }
    }

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint size, int advice);

    [LibraryImport("kernel32")]
    private static partial int DiscardVirtualMemory(nuint address, nuint size);
}
