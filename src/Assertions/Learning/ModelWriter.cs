using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;

namespace Trefoil.Assertions.Learning;

/// <summary>Stores the next version of a prefix's model on every live member.</summary>
/// <remarks>
/// A write first catches up with all live members, and is acknowledged by a majority. Two majorities overlap, so each
/// write has a higher version than all that were acknowledged before it began.
/// </remarks>
internal sealed class ModelWriter(AssertionService service, AssertionCluster cluster)
{
    private static readonly TimeSpan CatchUpTimeout = TimeSpan.FromSeconds(60);

    /// <summary>How long a write waits for members that its majority does not need.</summary>
    private static readonly TimeSpan StragglerTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Fetches what other members have acknowledged; the refusal if no model can be written now.</summary>
    public async Task<Invalid?> PrepareAsync(TimeSpan within, CancellationToken ended) => Problem() ?? (
        await cluster.CatchUpAsync(within < CatchUpTimeout ? within : CatchUpTimeout, ended) ? Problem() : new Invalid(
            ProblemCodes.NotCaughtUp, "", "this node could not catch up with the other members: nothing was stored"));

    /// <summary>Stores a model, or with an empty body forgets one.</summary>
    public async Task<(Record.Learned? Model, IReadOnlyList<NodeId> Copies, Invalid? Refusal)> WriteAsync(
        Utf8Text prefix, ReadOnlyMemory<byte> body)
    {
        if (Problem() is { } problem)
        {
            return (null, [], problem);
        }

        var version = NextVersion(prefix);
        Record.Learned model = null!;
        var (result, _) = await service.WriteAsync(
            (clock, all) => all.Add(model = new(prefix, version, clock(), body)));
        if (result is not PostResult.Stored)
        {
            return (null, [], cluster.RefusalOf(result));
        }

        // Not cancelled with the request: the model is stored, so the others should have it soon.
        var members = Members();
        var copies = await ReplicateAsync(members, model);
        return (model, copies, copies.Count >= Majority(members) ? null : new Invalid(
            ProblemCodes.CopiesMissing, "", $"version {version} is stored on only {copies.Count} of "
            + $"{members.Count + 1} nodes; replication continues, and retrying is safe"));
    }

    private static int Majority(List<ClusterPeer> others) => ((others.Count + 1) / 2) + 1;

    private long NextVersion(Utf8Text prefix)
    {
        using var reader = service.Read();
        return 1 + (reader.Find(Record.Learned.KeyOf(prefix)) is Record.Learned known ? known.Version : 0);
    }

    /// <summary>Without ranges, as in a static cluster, each node has claims and models of its own.</summary>
    private List<ClusterPeer> Members() =>
        cluster.Map is { Ranges.ShardCount: > 0 } map ? [.. map.Peers.Where(peer => peer.KeepsAssertions)] : [];

    private Invalid? Problem()
    {
        var members = Members();
        var alive = 1 + members.Count(peer => peer.IsAlive);
        return cluster.ClockProblem is { } clock ? new Invalid(ProblemCodes.ClockOff, "", clock)
            : alive < Majority(members) ? new Invalid(
                ProblemCodes.TooFewCopies, "", $"a model needs {Majority(members)} of the {members.Count + 1} nodes, "
                + $"but only {alive} can be reached: nothing was stored")
            : null;
    }

    /// <summary>Returns the nodes that have the model, this one first.</summary>
    private async Task<List<NodeId>> ReplicateAsync(List<ClusterPeer> members, Record.Learned model)
    {
        var tags = cluster.JournalForAll();
        var sent = members.Where(peer => peer.IsAlive).Select(peer => CopyAsync(peer, model, tags)).ToList();
        Task all = Task.WhenAll(sent);
        await all.WaitAsync(StragglerTimeout, cluster.Time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (true)
        {
            var pending = sent.FindAll(copy => !copy.IsCompleted);
            var answered = await Task.WhenAll(sent.Except(pending));
            List<NodeId> copies = [service.Self, .. answered.Where(node => !node.IsNone)];
            if (copies.Count >= Majority(members) || pending.Count == 0)
            {
                return copies;
            }

            await Task.WhenAny(pending);
        }
    }

    private async Task<NodeId> CopyAsync(ClusterPeer peer, Record.Learned model, WriteTag[] tags)
    {
        if (await cluster.StoreOnAsync(peer.Rpc, [model], tags) is { IsCopy: true })
        {
            return peer.Id;
        }

        cluster.Missed?.Invoke(peer.Id);
        return NodeId.None;
    }
}
