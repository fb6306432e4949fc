using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Machines;

/// <summary>Makes single files of a test's node unreadable, as a failing disk does.</summary>
internal static class BadSectors
{
    private const string Library = """
        #define _GNU_SOURCE
        #include <dlfcn.h>
        #include <errno.h>
        #include <sys/stat.h>
        #include <unistd.h>
        #define WRAP(name) ssize_t name(int file, void *to, size_t count, off_t at) { \
            struct stat status; \
            if (fstat(file, &status) == 0 && (status.st_mode & S_ISVTX)) { errno = EIO; return -1; } \
            return ((__typeof__(&name))dlsym(RTLD_NEXT, #name))(file, to, count, at); }
        WRAP(pread) WRAP(pread64)
        """;

    /// <summary>From its next start, the node cannot read the files that <see cref="SpoilAsync"/> has marked.</summary>
    public static async Task InstallAsync(SeededNodes nodes, SeededNode node)
    {
        var library = node.Variables["LD_PRELOAD"] = Path.Combine(nodes.Directory, "bad-sectors.so");
        (await Tool.RunWithInputAsync(Library, "gcc", "-shared", "-fPIC", "-x", "c", "-o", library, "-")).Ok();
    }

    public static async Task SpoilAsync(string path) => (await Tool.RunAsync("chmod", "+t", path)).Ok();

    public static async Task MendAsync(string path) => (await Tool.RunAsync("chmod", "-t", path)).Ok();
}
