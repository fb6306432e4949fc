using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>Refuses to start beside nodes of an older release whose cluster is below the oldest feature level.</summary>
/// <remarks>This node would write newer formats, and as a leader raise the level, which stops the others.</remarks>
internal static class ReleaseCheck
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);

    /// <summary>Call it before any data is written, so that the older release can still take the directory back.</summary>
    public static async Task<StartFailure?> RunAsync(
        Topology stored, IEnumerable<HostPort> peers, ClusterClientOptions login, TimeProvider time,
        CancellationToken cancellation)
    {
        var found = stored.AwaitsRaise() ? await Task.WhenAll(peers.Distinct().Select(AskAsync)) : [];
        return found.FirstOrDefault(failure => failure is not null);

        async Task<StartFailure?> AskAsync(HostPort peer)
        {
            var fields = await PeerQuery.FieldsAsync(peer, login.Dialer, Timeout, time, cancellation);
            var isMember = fields?.GetValueOrDefault("cluster-id") == $"{stored.ClusterId}";
            if (!isMember || PeerQuery.LevelOf(fields!) > FeatureLevel.Oldest)
            {
                return null;
            }

            // The cluster may have been raised while this node was down.
            var shown = await PeerQuery.TopologyAsync(peer, login, Timeout, time, cancellation);
            return shown?.AwaitsRaise() == false ? null : StartFailure.Failed(
                $"{peer} runs an older release in this node's cluster, which is at feature level "
                + $"{FeatureLevel.Of(stored)}. {FeatureLevel.Remedy}.");
        }
    }
}
