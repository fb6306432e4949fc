using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Upkeep.Messages;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Static;

/// <summary>Makes a wiped node of a static cluster refuse the data that only it had, until that loss is accepted.</summary>
internal sealed class LossWatch(
    NodeContext node, StaticClusterSource source, ShardRouter map, KnownDirectories directories, RpcClient calls)
    : IAsyncDisposable
{
    private const string Remedy = "Put the old directory back, or accept the loss: delete the file "
        + $"'{KnownDirectories.LossFile}' in the new one";

    private static readonly RpcMethod<Introduction, Introduction> Introduce =
        new("trefoil.conditions.v1.Conditions", "Introduce", RpcRight.Peer);

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>The first calls of a process are slow.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();

    // The peers that have told this process that they have their data.
    private readonly HashSet<NodeId> _intact = [];
    private Task _running = Task.CompletedTask;

    /// <summary>Await this before any data model starts. It has then spoken to every peer that is up.</summary>
    public static async Task<StartFailure?> StartAsync(
        NodeContext node, StaticClusterSource source, ShardRouter map, RpcClient calls, CancellationToken cancellation)
    {
        if (node.Level < FeatureLevel.SafeDefaults)
        {
            return null;
        }

        var peers = map.Nodes.Where(peer => peer.Id != map.Self).ToList();
        var directories =
            KnownDirectories.Open(node.Disk, map.Self, peers.Select(peer => peer.Id), node.Random, out var refusal);
        if (directories is null)
        {
            return StartFailure.Failed(refusal);
        }

        var watch = new LossWatch(node, source, map, directories, calls);
        node.Stops.Push(watch.DisposeAsync);
        await watch.StartAsync(peers, cancellation);
        return null;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (_gate)
        {
            _stop.Dispose();
        }
    }

    private async Task StartAsync(List<ShardNode> peers, CancellationToken cancellation)
    {
        var within = directories.IsNew ? CallTimeout : Interval;
        Update();
        node.Calls.Add([RpcHandler.Unary(Introduce, (peer, _) => Task.FromResult<RpcAnswer<Introduction>>(Answer(peer)))]);
        await Task.WhenAll(peers.Select(peer => AskAsync(peer, within, cancellation)));
        _running = Task.WhenAll(
        [
            .. peers.Select(peer => RepeatAsync(() => AskAsync(peer, CallTimeout, _stop.Token))),
            RepeatAsync(() => Task.Run(() => Update())),
        ]);
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        while (true)
        {
            await Polling.NextAsync(node.Time, Interval, _stop.Token);
            await step();
        }
    }

    private async Task AskAsync(ShardNode peer, TimeSpan within, CancellationToken cancellation)
    {
        var answer = await calls.CallAsync(peer.Rpc, Introduce, IntroductionTo(peer.Id), within, cancellation);
        if (answer.Message?.Node == $"{peer.Id}")
        {
            Update((peer.Id, answer.Message));
        }
    }

    private Introduction Answer(Introduction told)
    {
        var isPeer = NodeId.TryParse(told.Node, out var peer) && peer != map.Self && map.Find(peer) is not null;
        if (isPeer && told.Addressee == $"{map.Self}")
        {
            Update((peer, told));
        }

        return IntroductionTo(peer);
    }

    private Introduction IntroductionTo(NodeId peer)
    {
        lock (_gate)
        {
            return directories.IntroductionTo(peer);
        }
    }

    /// <summary>Takes in what a peer has told, and whether the operator has accepted the loss.</summary>
    private void Update((NodeId Peer, Introduction Told)? news = null)
    {
        lock (_gate)
        {
            if (_stop.IsCancellationRequested)
            {
                return;
            }

            try
            {
                if (news is var (peer, told))
                {
                    directories.Take(told);
                    _intact.Remove(peer);
                    _intact.UnionWith(told.IsLossOpen ? [] : [peer]);
                }

                Publish(directories.IsLossOpen);
            }
            catch (IOException error)
            {
                node.DiskFailed(error);
            }
        }
    }

    private void Publish(bool isLost)
    {
        var lost = $"node '{source.File!.Self.Name}' has lost its data directory";
        List<int> shards = !isLost ? []
            : [.. map.LocalShards.Where(shard => !shard.Owners.Any(_intact.Contains)).Select(shard => shard.Id)];
        node.Status.LostPoints =
            shards.Count == 0 ? null : $"{lost}, and {Numbers.Plural("shard", shards)} no other known copy. {Remedy}";
        var wasLost = source.Loss is not null;
        if (isLost == wasLost)
        {
            return;
        }

        node.Status.LostClaims = isLost ? $"{lost}, with the only copy of its keys and claims. {Remedy}" : null;
        source.Loss = node.Status.LostClaims;
        if (source.Loss is { } loss)
        {
            NodeLog.StoreDamaged(node.Log, loss);
        }
    }
}
