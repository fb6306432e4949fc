using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Machines;

/// <summary>Gives processes wall clocks of their own, through libfaketime.</summary>
internal sealed class WallClocks : IDisposable
{
    private readonly string _offsets = Directory.CreateTempSubdirectory("trefoil-clocks-").FullName;

    public void Dispose() => Directory.Delete(_offsets, recursive: true);

    public void Attach(SeededNode node) => Attach(node.Port, node.Variables);

    public void Set(SeededNode node, string offset) => Set(node.Port, offset);

    public void Attach(int port, Dictionary<string, string> variables)
    {
        var library = Directory.GetDirectories("/usr/lib").Select(path => $"{path}/faketime/libfaketimeMT.so.1")
            .FirstOrDefault(File.Exists);
        Assert.True(library is not null, "needs the Debian package libfaketime; ./build.sh interop installs it");
        Set(port, "+0");
        variables["LD_PRELOAD"] = library;
        variables["FAKETIME_TIMESTAMP_FILE"] = Path.Combine(_offsets, $"{port}");
        variables["FAKETIME_CACHE_DURATION"] = "1";
        variables["FAKETIME_DONT_FAKE_MONOTONIC"] = "1";
        variables["FAKETIME_FORCE_MONOTONIC_FIX"] = "0";
        variables["NO_FAKE_STAT"] = "1";
    }

    public void Set(int port, string offset)
    {
        File.WriteAllText(Path.Combine(_offsets, "next"), offset + "\n");
        File.Move(Path.Combine(_offsets, "next"), Path.Combine(_offsets, $"{port}"), overwrite: true);
    }
}
