using Trefoil.Node.Context;
using Trefoil.Node.Drivers.Control;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Recovery;
using Trefoil.Node.Upkeep.Messages;
using Trefoil.Primitives;
using Trefoil.Rpc;
using Trefoil.Sharding;

namespace Trefoil.Node.Upkeep;

/// <summary>Restarts a damaged node for a <see cref="StoreRepair"/>, once that loses nothing.</summary>
internal sealed class SelfRepair(NodeContext node, ControlDriver control, PeerConditions conditions) : IAsyncDisposable
{
    private const string Planned = "The node will repair itself from its peers.";

    /// <summary>Of one store. More would fill the disk, and show that the disk itself is failing.</summary>
    private const int MostSetAside = 3;

    /// <summary>Peers whose files were deleted at the same time have noticed by then.</summary>
    private const int RoundsBeforeRepair = 3;

    /// <summary>After a start that has failed to replace a store.</summary>
    private const int RoundsBeforeRetry = 300;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);

    private readonly CancellationTokenSource _stop = new();
    private readonly DamageReports _damage = node.Status.Damage;
    private Task _running = Task.CompletedTask;

    public void Start() => _running = RunAsync();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    /// <summary>The names of one store's copies differ only in their times.</summary>
    private static string WithoutDigits(string name) => string.Concat(name.Where(each => !char.IsAsciiDigit(each)));

    /// <summary>Below feature level 6, a peer does not say what is damaged.</summary>
    private static bool MayLack(Condition peer, ModelStore store) => peer.HasDamage
        && (peer.Damaged.Count == 0 || peer.Damaged.Any(name => name == store.Name || name == DamageReports.OtherFiles));

    private async Task RunAsync()
    {
        var roundsLeft = _damage.HasFailedRepair ? RoundsBeforeRetry : RoundsBeforeRepair;
        while (!node.Status.RestartWanted.IsCompleted)
        {
            await Polling.NextAsync(node.Time, Interval, _stop.Token);
            var topology = node.Cluster.Topology;
            var isAutomatic = topology.MinCopies() > 1 && !_damage.IsIdentityLost
                && _damage.Stores.All(store => RepairRules.HadSecondCopies(topology, store));
            _damage.Outlook = isAutomatic ? _damage.Outlook ?? Planned : null;
            _damage.IsRepairDue &= isAutomatic;
            if (!isAutomatic || !(_damage.Any || node.Status.Clock.StoresAhead.Any()))
            {
                continue;
            }

            var peers = await AskAllAsync(topology);
            ReportFutureTimes(topology, peers);
            if (_damage.Any && --roundsLeft <= 0)
            {
                TryRepair(peers);
            }
        }
    }

    /// <summary>The conditions of the peers that serve.</summary>
    private async Task<Dictionary<NodeId, Condition>> AskAllAsync(Topology topology)
    {
        var answers = await Task.WhenAll(topology.Machines.Where(peer => peer.Id != node.Cluster.Self)
            .Select(async peer => (peer.Id, Condition: await conditions.AskAsync(peer, Interval, _stop.Token))));
        return answers.Where(answer => answer.Condition is { IsServing: true })
            .ToDictionary(answer => answer.Id, answer => answer.Condition!);
    }

    private void ReportFutureTimes(Topology topology, Dictionary<NodeId, Condition> peers)
    {
        var clock = node.Status.Clock;
        clock.ArePeersAhead = peers.Values.Any(peer => peer.HasFutureTimes);
        var hasBetterCopies = !clock.ArePeersAhead && peers.Values.Any(peer => peer.HasConfirmedMs);
        foreach (var store in clock.StoresAhead.Where(store => RepairRules.HadSecondCopies(topology, store)))
        {
            if (hasBetterCopies && _damage.Report(store, ModelStore.FutureMark))
            {
                NodeLog.StoreDamaged(node.Log, ClockStatus.Describe(store));
            }
        }
    }

    private void TryRepair(Dictionary<NodeId, Condition> peers)
    {
        var obstacle = ObstacleAmong(peers) ?? DiskObstacle();
        if (!TakeTurn(peers, isAble: obstacle is null) && obstacle is null)
        {
            return;
        }

        obstacle ??= _damage.TryMarkAll() ? null : "its disk takes no writes";
        _damage.IsRepairDue = obstacle is null;
        var outlook = obstacle is null ? Planned : $"It cannot repair itself now, because {obstacle}.";
        if (obstacle is null)
        {
            node.Status.RequestRestart(node.Log, "it has files to replace from its peers");
        }
        else if (outlook != _damage.Outlook)
        {
            NodeLog.RepairWaits(node.Log, obstacle);
        }

        _damage.Outlook = outlook;
    }

    /// <summary>Damaged nodes restart one at a time, the lowest id first.</summary>
    /// <remarks>Each shows that it is due before it asks again, so of two that are, one sees the other.</remarks>
    private bool TakeTurn(Dictionary<NodeId, Condition> peers, bool isAble)
    {
        var due = peers.Where(peer => peer.Value.IsRepairDue).Select(peer => peer.Key).ToList();
        var mayGo = _damage.IsRepairDue ? due.Count == 0 : !peers.Values.Any(peer => peer.HasDamage);
        _damage.IsRepairDue = isAble && !due.Exists(id => id < node.Cluster.Self);
        return isAble && mayGo;
    }

    private string? ObstacleAmong(Dictionary<NodeId, Condition> peers)
    {
        var (topology, self, healthy) = (node.Cluster.Topology, node.Cluster.Self, peers.Keys.ToHashSet());
        var hasOtherVoters = control.Status is { Leader.IsNone: false, Voters: { Count: > 1 } voters }
            && voters.All(voter => voter == self || healthy.Contains(voter));
        if (!hasOtherVoters || !_damage.Stores.All(store => RepairRules.IsCovered(topology, self, store, healthy)))
        {
            return "other nodes are down or lack copies: start or replace them";
        }

        // A log of hints may hold a copy of any model, and Raft's needs every other voter's.
        var needsAll = _damage.Names.Contains(DamageReports.OtherFiles) && peers.Values.Any(peer => peer.HasDamage);
        return !needsAll && _damage.Stores.All(store => RepairRules.IsCovered(topology, self, store, Intact(store)))
            ? null
            : "another node has damage too: take a backup now, then replace one node at a time";

        HashSet<NodeId> Intact(ModelStore store) => [.. healthy.Where(id => !MayLack(peers[id], store))];
    }

    private string? DiskObstacle()
    {
        try
        {
            var aside = new DirectoryInfo(Path.Combine(node.Config.DataDir, ModelStore.AsideFolder));
            var counts = (aside.Exists ? aside.GetDirectories() : []).CountBy(folder => WithoutDigits(folder.Name));
            if (counts.Any(store => store.Value >= MostSetAside))
            {
                return $"'{aside.FullName}' has {MostSetAside} earlier copies of a store: check the disk, and delete them";
            }

            return node.Status.Room.Disk.Spare < _damage.Stores.Sum(BytesOf) ? "its disk has no room for a new copy" : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return error.Message.TrimEnd('.');
        }
    }

    private long BytesOf(ModelStore store) => _damage.Watched.TryGetValue(store, out var rocks)
        ? rocks.LiveBytes
        : node.Probes.AllKeys.Max(member => member.Store.Bytes);
}
