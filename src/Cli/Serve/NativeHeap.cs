using System.Runtime.InteropServices;

namespace Trefoil.Cli.Serve;

/// <summary>Makes glibc's heap, where RocksDB lives, return the memory that is freed.</summary>
/// <remarks>
/// By default glibc has eight arenas per core of the host, and stops mapping large blocks separately once one has been
/// freed. Freed memtables then stay resident in every arena, which costs some 50 MiB and kills a small container.
/// </remarks>
internal static class NativeHeap
{
    private const int TrimThreshold = -1;
    private const int MmapThreshold = -3;
    private const int ArenaMax = -8;

    /// <summary>Changes the whole process. glibc's own variables take precedence.</summary>
    /// <remarks>Mapping is slow, so without a memory limit it begins at the size of memtable blocks.</remarks>
    public static void Confine(bool isLimited)
    {
        if (!OperatingSystem.IsLinux() || IsSet("GLIBC_TUNABLES"))
        {
            return;
        }

        try
        {
            _ = IsSet("MALLOC_MMAP_THRESHOLD_") ? 0 : mallopt(MmapThreshold, isLimited ? 128 << 10 : 1 << 20);
            _ = isLimited || IsSet("MALLOC_TRIM_THRESHOLD_") ? 0 : mallopt(TrimThreshold, 4 << 20);
            _ = IsSet("MALLOC_ARENA_MAX") ? 0 : mallopt(ArenaMax, Math.Max(2, Environment.ProcessorCount));
        }
        catch (EntryPointNotFoundException)
        {
            // Another C library.
        }
    }

    /// <summary>Returns the free pages of all arenas to the system.</summary>
    /// <remarks>
    /// By itself glibc returns only the end of an arena. The block cache moves from arena to arena with the threads
    /// that fill it, so each would keep as much as the whole cache.
    /// </remarks>
    public static void Trim()
    {
        try
        {
            _ = OperatingSystem.IsLinux() ? malloc_trim(0) : 0;
        }
        catch (EntryPointNotFoundException)
        {
            // Another C library.
        }
    }

    private static bool IsSet(string variable) => Environment.GetEnvironmentVariable(variable) is not null;

    [DllImport("libc")]
    private static extern int mallopt(int parameter, int value);

    [DllImport("libc")]
    private static extern int malloc_trim(nuint keptBytes);
}
