using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Output;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Connections;

/// <summary>Fetches what CLUSTER NODES omits: the owners of claims and points, and the state of the stores.</summary>
internal static class ModelLook
{
    /// <summary>Completes a view. A static cluster has no ranges, so only its nodes' reports are added.</summary>
    public static async Task<(ClusterView? View, CliFailure? Failure)> CompleteAsync(
        NodeCalls calls, ClusterView view, CancellationToken cancellation)
    {
        if (!view.Best.Info.ContainsKey("raft_leader"))
        {
            var reported = await Task.WhenAll(view.Members.Select(async member =>
                member.Report is null ? member : member.With(await PeerFieldsAsync(calls, member, cancellation))));
            return (view with { Members = reported }, null);
        }

        var reply = await calls.LookAsync(view.Best.Asked, cancellation, "TREFOIL.TOPOLOGY", "0");
        if (reply is { IsError: false, Bytes: null })
        {
            var reason = $"{view.Best.Asked} has not joined a cluster yet. Its log says what it is waiting for.";
            return (null, CliFailure.Failed(reason) with { IsJoining = true });
        }

        if (reply is not { IsError: false, Bytes: { } bytes } || !Topology.TryDecode(bytes.Span, out var topology))
        {
            return (null, NodeCalls.FailureOf(reply, view.Best.Asked, "TREFOIL.TOPOLOGY")
                ?? CliFailure.Failed($"{view.Best.Asked} sent no topology that this version of trefoil can read."));
        }

        var members = await Task.WhenAll(view.Members.Select(async member =>
        {
            var fields = await PeerFieldsAsync(calls, member, cancellation);
            return fields is not null && NodeCalls.FailureOf(fields, member.Address, "TREFOIL.PEER") is { } failure
                ? member with { Report = null, Failure = failure.Message }
                : member.With(fields);
        }));
        return (view with { Topology = topology, Members = members }, null);
    }

    /// <summary>A node's active cluster file; null if it has none, it is too old, or the user is no admin.</summary>
    public static async Task<ClusterFile?> FileAsync(NodeCalls calls, HostPort node, CancellationToken cancellation) =>
        await calls.LookAsync(node, cancellation, "TREFOIL.TOPOLOGY", "FILE")
            is { IsError: false, Items: [{ Text: { } text }, { Text: { } self }, { Text: { } states }] }
        && ClusterFile.Read(text, $"{node}", self) is ClusterFileResult.Loaded loaded
            ? loaded.File with { States = ShardStates.Parse(states) ?? ShardStates.None }
            : null;

    private static async Task<RespReply?> PeerFieldsAsync(NodeCalls calls, MemberView member, CancellationToken cancellation) =>
        member.Report is null ? null : await calls.LookAsync(member.Report.Asked, cancellation, "TREFOIL.PEER");
}
