using Microsoft.Extensions.Logging;
using Trefoil.Admin.Snapshots;
using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Seeds;
using Trefoil.Node.Configuration;
using Trefoil.Node.Drivers.Control;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Cluster;

/// <summary>Drives <see cref="SeedDiscovery"/>: polls the seeds, stores the vote, and founds or joins.</summary>
internal sealed class SeedMeeting(
    NodeConfig config, ConsensusClusterSource source, ControlDriver control, IDisk disk, ILogger log, TimeProvider time)
    : IAsyncDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    /// <summary>Short, because a round lasts as long as its slowest seed.</summary>
    private static readonly TimeSpan PollTimeout = TimeSpan.FromSeconds(2);

    /// <summary>A member polls only to report seeds that are in another cluster.</summary>
    private static readonly TimeSpan PauseAsMember = TimeSpan.FromSeconds(5);

    /// <summary>A join needs a majority of the cluster, and a start waits so long for one.</summary>
    private static readonly TimeSpan JoinWait = TimeSpan.FromSeconds(20), JoinCheck = TimeSpan.FromMilliseconds(20);

    private readonly CancellationTokenSource _stop = new();
    private readonly Dictionary<HostPort, string> _reported = [];
    private string? _waiting;
    private Task _running = Task.CompletedTask;

    public void Start(Prng random) => _running = RunAsync(
        new SeedDiscovery([.. config.OtherSeeds], config.Bootstrap, source.FoundingVote!, random));

    /// <summary>The most bytes of claims and points that a seed has.</summary>
    public async Task<long> LargestStoresAsync(CancellationToken cancellation)
    {
        var replies = await Task.WhenAll(config.OtherSeeds.Select(
            seed => PeerQuery.FieldsAsync(seed, source.Dialer, PollTimeout, time, cancellation)));
        return replies.Max(fields =>
            long.TryParse(fields?.GetValueOrDefault(MemberView.RangeBytesField), out var bytes) ? bytes : 0);
    }

    /// <summary>Waits until this node is one of several members, or for <see cref="JoinWait"/>.</summary>
    public async Task AwaitJoinAsync(CancellationToken cancellation)
    {
        var began = time.GetTimestamp();
        while (source.Topology.Machines.Count <= 1 && time.GetElapsedTime(began) < JoinWait)
        {
            await Task.Delay(JoinCheck, time, cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private async Task RunAsync(SeedDiscovery discovery)
    {
        try
        {
            for (var wasMember = source.Topology.Machines.Count > 1; ;)
            {
                var answers = await PollAsync(discovery.Targets);
                var self = source.AsSeed();
                if (wasMember && self.Peer.Members <= 1)
                {
                    return; // Removed or reset by an operator: rejoining would undo that.
                }

                await LocateAsync(self.Peer, answers);
                var decision = discovery.Decide(self, answers);
                await PerformAsync(decision);
                if (decision.IsDone)
                {
                    return;
                }

                wasMember = source.Topology.Machines.Count > 1;
                await Task.Delay(self.Peer.Members > 1 ? PauseAsMember : Pause, time, _stop.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // The node is stopping.
        }
    }

    private async Task<List<SeedAnswer>> PollAsync(IReadOnlyList<HostPort> targets)
    {
        var replies = await Task.WhenAll(
            targets.Select(seed => PeerQuery.AskAsync(seed, source.Dialer, PollTimeout, time, _stop.Token)));
        foreach (var (seed, reply) in targets.Zip(replies).Where(pair => pair.Second.Answer is null))
        {
            var isHidden = NodeConfig.IsLoopback(config.Announced) == true && NodeConfig.IsLoopback(seed.Host) != true;
            Report(seed, isHidden
                ? $"{reply.Problem}. This node listens on loopback only: set bind if its seeds are other machines"
                : reply.Problem);
        }

        return [.. replies.Select(reply => reply.Answer).OfType<SeedAnswer>()];
    }

    /// <summary>When every member has a new address, only the seeds can supply the addresses.</summary>
    private async Task LocateAsync(MeetPeer self, List<SeedAnswer> answers)
    {
        foreach (var peer in answers.Select(answer => answer.Peer).Where(peer => peer.Cluster == self.Cluster
            && source.Topology.Find(peer.Node) is { } node && MemberDirectory.ControlAddress(node) != peer.ControlAddress))
        {
            await control.Ask(token => new ControlInput.Meet(token, peer), _stop.Token);
        }
    }

    private async Task PerformAsync(SeedDecision decision)
    {
        if (decision.Vote != source.FoundingVote)
        {
            try
            {
                decision.Vote.Save(disk);
            }
            catch (IOException error)
            {
                Shutdown.AtOnce(log, error);
            }

            source.FoundingVote = decision.Vote;
        }

        foreach (var (seed, peer, _) in decision.Foreign)
        {
            Report(seed, $"belongs to another cluster, '{peer.ClusterName}' ({peer.Cluster}). "
                + "Clusters cannot be merged: check seeds and cluster_name on both nodes");
        }

        if (decision.Waiting is { } waiting && waiting != _waiting)
        {
            NodeLog.WaitingForCluster(log, _waiting = waiting);
        }

        if (decision.Founds)
        {
            control.Post(new ControlInput.Found(decision.Vote.WonAmong));
        }

        if (decision.Join is { } member
            && await control.Ask(token => new ControlInput.Meet(token, member.Peer), _stop.Token)
                is CommandResult.Refused refused)
        {
            Report(member.Address, refused.Error);
        }
    }

    private void Report(HostPort seed, string problem)
    {
        if (_reported.GetValueOrDefault(seed) != problem)
        {
            _reported[seed] = problem;
            NodeLog.SeedFailed(log, seed.ToString(), problem.ReplaceLineEndings(" "));
        }
    }
}
