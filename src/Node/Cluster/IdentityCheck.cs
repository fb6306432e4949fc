using Trefoil.Client;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>Refuses to start a second process with a running node's id, as from a copied data directory.</summary>
/// <remarks>Two processes under one id would vote twice, and count as one copy with two different contents.</remarks>
internal static class IdentityCheck
{
    private const int MostPeers = 3;
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Asks wherever this node was last known to be, here and at its peers. Call it before any port is open.</summary>
    public static async Task<StartFailure?> RunAsync(
        NodeConfig config, ControlHosting control, TimeProvider time, CancellationToken cancellation)
    {
        string? Stored(string name) => RewrittenSettings.ValueOf(control.Disk, name);
        var (stored, self, _) = control.AtStart;
        var password = (Stored("primaryauth") ?? Stored("masterauth") ?? config["primaryauth"]) is { Length: > 0 } given
            ? given
            : Stored("requirepass") ?? config["requirepass"];
        var (tls, nodePassword) = (control.Source.Dialer, control.Security.Access.NodePassword);
        var login = new ClusterClientOptions { Password = () => password, NodePassword = nodePassword, Dialer = tls };
        var others = stored.Machines.Where(node => node.Id != self).OrderBy(node => node.MemberId).ToList();
        HostPort[] known = [.. others.Select(AddressOf), .. config.Seeds];
        if (await ReleaseCheck.RunAsync(stored, known, login, time, cancellation) is { } older)
        {
            return older;
        }

        var peers = others.Take(MostPeers);
        var views = await Task.WhenAll(
            peers.Select(peer => PeerQuery.TopologyAsync(AddressOf(peer), login, Timeout, time, cancellation)));

        // If another process has this node's own address, binding it fails.
        var addresses = views.Append(stored).Select(view => view?.Find(self)).OfType<NodeRecord>().Select(AddressOf)
            .Where(address => address.Port != 0 && address != new HostPort(config.Bind, config.RespPort));
        foreach (var address in addresses.Distinct())
        {
            if ((await PeerQuery.AskAsync(address, tls, Timeout, time, cancellation)).Answer?.Peer.Node == self)
            {
                return StartFailure.Failed(
                    $"node {self} is already running at {address}, and data_dir '{config.DataDir}' has the same "
                    + "identity. To move the node, stop that process first. To add a node, use an empty data_dir.");
            }
        }

        return null;
    }

    private static HostPort AddressOf(NodeRecord node) => new(node.Endpoints.Host, node.Endpoints.RespPort);
}
