using Trefoil.Cluster.Harness;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Cluster.Machines;

[Interop]
public sealed class FailedSyncTests
{
    /// <summary>Exports, keys and user files are written this way.</summary>
    [Fact]
    public async Task A_private_file_reports_a_failed_fsync()
    {
        var path = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
        await using var disk = await LoopDisk.CreateAsync(path);

        var failure = Assert.Throws<IOException>(() => PrivateFile.Write(Path.Combine(path, "export"), file =>
        {
            file.WriteByte(1);
            file.Flush();
            disk.CutPower();
        }));

        Assert.StartsWith("fsync of ", failure.Message);
    }
}
