using System.Globalization;
using Trefoil.Client;
using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Seeds;
using Trefoil.KeyValue.Acl;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.Node.Cluster;

/// <summary>Asks the node behind a RESP port who it is: the first step of CLUSTER MEET.</summary>
internal static class PeerQuery
{
    /// <summary>The peer, or why it could not be asked.</summary>
    public static async Task<(SeedAnswer? Answer, string Problem)> AskAsync(
        HostPort address, TlsDialer? tls, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        var (reply, problem) = await CallAsync(address, new() { Dialer = tls }, new("TREFOIL.PEER"), timeout, time, cancellation);
        if (reply is { IsError: true } && reply.Text!.Contains("requires TLS", StringComparison.Ordinal))
        {
            return (null, $"{address} requires TLS: set certs_dir on this node, with tls_mode prefer or require");
        }

        return reply is null ? (null, problem)
            : Read(address, reply) is not { } peer ? (null, $"{address} is not a Trefoil node")
            : LevelOf(FieldsOf(reply)) < FeatureLevel.Oldest
                ? (null, $"{address} runs a release before 0.5.0. {FeatureLevel.Remedy}")
            : (peer, "");
    }

    /// <summary>The highest feature level that a node supports, by its <see cref="FieldsAsync"/>.</summary>
    public static int LevelOf(IReadOnlyDictionary<string, string> fields) =>
        FeatureLevel.Parse(fields.GetValueOrDefault(FeatureLevel.RespName));

    /// <summary>The topology that a member shows; null if it does not answer, or refuses the login.</summary>
    public static async Task<Topology?> TopologyAsync(
        HostPort address, ClusterClientOptions login, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        var command = new RespCommand("TREFOIL.TOPOLOGY", "0");
        var (reply, problem) = await CallAsync(address, login with { IsLocal = true }, command, timeout, time, cancellation);
        if (problem.Contains(Guard.NoPassword, StringComparison.Ordinal))
        {
            var anonymous = new ClusterClientOptions { Dialer = login.Dialer, IsLocal = true };
            (reply, _) = await CallAsync(address, anonymous, command, timeout, time, cancellation);
        }

        return reply is { IsError: false, Bytes: { } bytes } && Topology.TryDecode(bytes.Span, out var topology)
            ? topology
            : null;
    }

    /// <summary>The fields of TREFOIL.PEER that need no login; null if the node does not answer.</summary>
    public static async Task<IReadOnlyDictionary<string, string>?> FieldsAsync(
        HostPort address, TlsDialer? tls, TimeSpan timeout, TimeProvider time, CancellationToken cancellation)
    {
        var (reply, _) = await CallAsync(address, new() { Dialer = tls }, new("TREFOIL.PEER"), timeout, time, cancellation);
        return reply is { IsError: false } ? FieldsOf(reply) : null;
    }

    private static async Task<(RespReply? Reply, string Problem)> CallAsync(
        HostPort address, ClusterClientOptions login, RespCommand command, TimeSpan timeout, TimeProvider time,
        CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        try
        {
            var options = login with { ConnectTimeout = timeout };
            var (connection, failure) = await RespConnection.OpenAsync(address, options, time, null, either.Token);
            if (connection is null)
            {
                either.Token.ThrowIfCancellationRequested();
                return (null, $"cannot reach {address}: {failure}");
            }

            await using (connection)
            {
                return (await connection.SendAsync(command, either.Token), "");
            }
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            return (null, $"{address} did not answer within {timeout.TotalSeconds:0} s");
        }
    }

    private static SortedDictionary<string, string> FieldsOf(RespReply reply)
    {
        var fields = new SortedDictionary<string, string>(StringComparer.Ordinal);
        for (var i = 0; reply.Items is { } items && i + 1 < items.Count; i += 2)
        {
            fields[items[i].Text ?? ""] = items[i + 1].Text ?? "";
        }

        return fields;
    }

    private static SeedAnswer? Read(HostPort address, RespReply reply)
    {
        var fields = FieldsOf(reply);
        return fields.TryGetValue("id", out var id) && NodeId.TryParse(id, out var node)
            && fields.TryGetValue("cluster-id", out var cluster) && NodeId.TryParse(cluster, out var clusterId)
            && fields.TryGetValue("cluster-name", out var name)
            && fields.TryGetValue("members", out var members) && int.TryParse(members, CultureInfo.InvariantCulture, out var count)
            && fields.TryGetValue("keys", out var keys) && long.TryParse(keys, CultureInfo.InvariantCulture, out var keyCount)
            && fields.TryGetValue("host", out var host)
            && fields.TryGetValue("rpc-port", out var port) && int.TryParse(port, CultureInfo.InvariantCulture, out var rpc)
            && fields.GetValueOrDefault("founding-vote") is var vote
            && (vote is null || FoundingVote.Parse(vote) is not null)
            ? new SeedAnswer(
                address,
                new MeetPeer(node, new(clusterId.High, clusterId.Low), name, count, keyCount, new HostPort(host, rpc)),
                vote is null ? null : FoundingVote.Parse(vote))
            : null;
    }
}
