using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;

namespace Trefoil.Assertions.Cluster;

/// <summary>The two sides of a comparison: this node's records, and a peer that is asked for its own.</summary>
/// <param name="turns">Keeps both from comparing the same from both ends.</param>
/// <param name="here">Answers for this node.</param>
/// <param name="there">Asks a peer's <c>rpc_port</c>; one that is away refuses.</param>
internal sealed class SyncSides(SyncTurns turns, Func<SyncRequest, Task<SyncAnswer>> here, Func<HostPort, SyncRequest, CancellationToken, Task<SyncAnswer>> there)
{
    internal SyncTurns Turns => turns;

    /// <summary>Gives the cluster's <see cref="FeatureLevel"/>.</summary>
    internal Func<int> Level { get; init; } = static () => FeatureLevel.Newest;

    /// <summary>Makes a set of records equal on both, as far as that goes; or only gives the peer what it lacks.</summary>
    public Task<SyncReport> CompareAsync(
        SetName set, ClusterPeer peer, CancellationToken ended, bool givesOnly = false) =>
        CompareAsync(set, peer, givesOnly, _ => { }, pause: null, ended);

    /// <summary>The same, and reports after each step. With a pause, it waits for writes in flight.</summary>
    internal async Task<SyncReport> CompareAsync(
        SetName set, ClusterPeer peer, bool givesOnly, Action<SyncReport> advanced, Func<Task>? pause,
        CancellationToken ended)
    {
        var session = new SyncSession(set, givesOnly)
        {
            CopiesInBulk = true,
            AsksBySums = Level() >= FeatureLevel.FetchedSums,
            Settles = pause is not null,
            Addressee = givesOnly ? peer.Id : NodeId.None,
        };
        using var turn = givesOnly ? null : turns.Begin(new SyncPair(set.Id, peer.Id));
        try
        {
            while (!ended.IsCancellationRequested && session.Next() is { } step)
            {
                if (step.MayPause)
                {
                    await pause!();
                }

                session.Handle(step.Side == SyncSide.Local ? await here(step.Request) : await AskAsync(turn, peer, step.Request, ended));
                turn?.TakesAll = session.TakesAll;
                advanced(session.Report);
            }
        }
        catch (OperationCanceledException) when (ended.IsCancellationRequested)
        {
            // The peer was asked, and this node stops.
        }

        return ended.IsCancellationRequested ? session.Report with { Failure = "this node is stopping" } : session.Report;
    }

    private async Task<SyncAnswer> AskAsync(SyncTurns.Turn? turn, ClusterPeer peer, SyncRequest request, CancellationToken ended)
    {
        if (turn is not { IsAnswered: false } || request is not SyncRequest.GetSubtree first)
        {
            return await there(peer.Rpc, request, ended);
        }

        var answer = await there(peer.Rpc, first with { Beginner = turns.Self }, ended);
        turn.IsAnswered = true;
        return answer;
    }
}
