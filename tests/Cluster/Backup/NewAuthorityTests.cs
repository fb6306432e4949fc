using Trefoil.Cluster.Security;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Cluster.Backup;

public sealed class NewAuthorityTests
{
    [Fact]
    public async Task A_running_archiver_trusts_the_CA_that_has_replaced_the_one_in_its_file()
    {
        using var certs = await PeerCerts.CreateAsync();
        using var next = await PeerCerts.CreateAsync();
        using var repository = new TestRepository();
        await using var site = await Site.StartAsync(1, certs);
        using var archiver = repository.Start("archive", site);
        await archiver.SaysAsync("is complete");

        var node = site.Running.Single();
        await node.StopAsync();
        foreach (var file in new[] { Tls.CaFile, Tls.CertificateFile, Tls.KeyFile })
        {
            File.Copy(Path.Combine(next.Node, file), Path.Combine(certs.Node, file), overwrite: true);
        }

        // Only the archiver makes this call, which the node audits.
        node.Start();
        await node.LogsAsync("cluster/topology");
    }
}
