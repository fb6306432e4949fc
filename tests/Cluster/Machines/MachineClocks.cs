using System.Diagnostics;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Machines;

/// <summary>Sets back the wall clock and the lease clock of a test's nodes, through a library that they preload.</summary>
internal sealed class MachineClocks : IDisposable
{
    /// <summary>It also wraps dlsym, by which .NET finds the function in the C library itself.</summary>
    private const string Library = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <fcntl.h>
        #include <stdlib.h>
        #include <string.h>
        #include <sys/mman.h>
        #include <sys/syscall.h>
        #include <time.h>
        #include <unistd.h>
        static volatile long *behind;
        __attribute__((constructor)) static void map(void) {
            behind = mmap(0, 16, PROT_READ, MAP_SHARED, open(getenv("CLOCKS_BEHIND"), O_RDONLY), 0); }
        int clock_gettime(clockid_t clock, struct timespec *time) {
            int result = syscall(SYS_clock_gettime, clock, time);
            if (behind && (clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME)) {
                long ns = time->tv_sec * 1000000000L + time->tv_nsec - behind[clock == CLOCK_BOOTTIME];
                *time = (struct timespec){ ns / 1000000000L, ns % 1000000000L }; }
            return result; }
        void *dlsym(void *library, const char *name) {
            void *(*real)(void *, const char *) = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
            return strcmp(name, "clock_gettime") ? real(library, name) : clock_gettime; }
        """;

    private readonly string _folder = Directory.CreateTempSubdirectory("trefoil-clocks-").FullName;
    private readonly Dictionary<int, (TimeSpan Wall, TimeSpan Boot)> _behind = [];

    public static async Task<MachineClocks> CreateAsync(params TimeSpan[] wallsBehind)
    {
        var clocks = new MachineClocks();
        foreach (var (index, behind) in wallsBehind.Index())
        {
            clocks.Set(index + 1, (behind, TimeSpan.Zero));
        }

        var library = Path.Combine(clocks._folder, "clocks.so");
        (await Tool.RunWithInputAsync(Library, "gcc", "-shared", "-fPIC", "-x", "c", "-o", library, "-")).Ok();
        return clocks;
    }

    public string[] VariablesOf(int node) => [$"LD_PRELOAD={_folder}/clocks.so", $"CLOCKS_BEHIND={_folder}/{node}"];

    /// <summary>Pauses a machine with its clock, and returns what resumes it. It stays cut off from its peers.</summary>
    public async Task<Func<Task>> PauseAsync(NetworkCluster cluster, int node)
    {
        await Tool.SignalAsync(cluster.Pid(node), "-STOP");
        var began = Stopwatch.GetTimestamp();
        await cluster.Lab.CutAsync([node], [.. _behind.Keys.Except([node])]);
        return () =>
        {
            Set(node, _behind[node] with { Boot = _behind[node].Boot + Stopwatch.GetElapsedTime(began) });
            return Tool.SignalAsync(cluster.Pid(node), "-CONT");
        };
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private void Set(int node, (TimeSpan Wall, TimeSpan Boot) behind)
    {
        _behind[node] = behind;
        using var file = new BinaryWriter(
            File.Open(Path.Combine(_folder, $"{node}"), FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite));
        file.Write((long)behind.Wall.TotalNanoseconds);
        file.Write((long)behind.Boot.TotalNanoseconds);
    }
}
