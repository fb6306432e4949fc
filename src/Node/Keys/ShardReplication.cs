using Microsoft.Extensions.Logging;
using Trefoil.Drivers.Replicas;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Cluster;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.Node.Keys;

/// <summary>Wires up a key member's shard replication: the WAL, the replication core, the gate and the I/O.</summary>
internal sealed class ShardReplication : IShardRole, IDisposable
{
    private readonly KeyReplica _replica;
    private readonly ReplicaDriver _driver;
    private readonly KeyValueServer _server;
    private readonly IClusterSource _source;
    private readonly ILogger _log;
    private readonly Lock _looking = new();
    private Topology? _seen;

    private ShardReplication(KeyReplica replica, ReplicaDriver driver, KeyValueServer server, ILogger log) =>
        (_replica, _driver, _server, _source, _log) = (replica, driver, server, server.Cluster, log);

    public required FirstSync FirstSync { get; init; }

    public NodeId Id => _source.Self;

    public bool FollowsServingPrimary => _driver.Status is { Role: ReplicaRole.Replica, AckedLsn: > 0 };

    public NodeId? MissedPrimary =>
        _server.Member.View is { IsReplica: true } view && _server.Replication.Status is { LinkUp: false }
            ? view.Primary
            : null;

    /// <summary>Starts to follow a primary or to stand for election. The serving gate is closed until then.</summary>
    /// <remarks><paramref name="migrations"/> is notified of replication status and WAL growth.
    /// <paramref name="fatal"/> ends the process.</remarks>
    public static ShardReplication Start(
        KeyValueServer server, MemberStart start, ControlHosting control, string clusterName, ILogger log,
        SlotMigrations migrations, Action<string> fatal)
    {
        var (source, transport, hosted) = (server.Cluster, control.Transport, start.Hosted);
        ReplicaDriver? driver = null;
        var replica = new KeyReplica(server, input => driver?.Post(input));
        var sync = new FirstSync();
        var callbacks = new ReplicaCallbacks
        {
            Viewed = shard =>
            {
                replica.HasPeers = shard is { Members.Count: > 1 };
                sync.See(shard, source.Self);
            },
            Reported = (status, now) =>
            {
                server.Replication.Publish(status, now);
                migrations.Report(status);
                sync.See(status);
            },
            Acked = replica.Acked,
            Promised = server.Gate.PromisedByReplicas,
            Drained = server.Gate.Drain,
            Opened = server.Gate.Open,
            Closed = server.Gate.Close,
            Paused = replica.Pause,
            Deposed = server.Gate.Depose,
            Propose = build => source.ProposeAsync(build, CancellationToken.None).AsTask(),
            Control = input => control.Control.Post(hosted.IsNone ? input : input with { Member = hosted }),
            Note = (what, detail) => NodeLog.Replica(log, what.ToString(), KeyNotices.About(server, detail)),
            Fatal = fatal,
        };
        var config = new ReplicationConfig().ForNode(control.AtStart.Boot) with { FirstNumber = start.FirstNumber };
        var core = new ReplicaNode(hosted.IsNone ? control.AtStart.Self : hosted, config, replica, TimeSpan.Zero);
        driver = new ReplicaDriver(core, transport, clusterName, control.Address, start.First, callbacks, new BootTime());
        var replication = new ShardReplication(replica, driver, server, log) { FirstSync = sync };
        replica.OnAppended(() =>
        {
            driver.LogGrew();
            migrations.LogGrew();
        });
        server.Replication.Backlog = () => replica.Backlog;
        transport.ReplicaReceivers[hosted] = driver.Handle;
        source.TopologyChanged += replication.Look;
        replication.Look();
        driver.Start();
        return replication;
    }

    public Task HandOverToAsync(NodeId replica) => _driver.HandOver(replica);

    /// <summary>CLUSTER FAILOVER on a replica.</summary>
    public async ValueTask<CommandResult> TakeOverAsync(CancellationToken cancellation) =>
        await _driver.HandOver(_source.Self).WaitAsync(cancellation) is { } error
            ? new CommandResult.Refused("ERR " + error)
            : CommandResult.Ok;

    public void TakeLease(ulong epoch, long promised, long until)
    {
        _server.Gate.PromisedByLeader(promised);
        _server.Gate.Lease(until);
        if (_server.Gate.HoldsLease && _driver.Status.NeedsLease(epoch))
        {
            _driver.Post(new ReplicaInput.Leased(epoch));
        }
    }

    public void ReportUnreachable(HostPort address) => _driver.ReportUnreachable(address);

    public void Dispose()
    {
        _source.TopologyChanged -= Look;
        _driver.Dispose();
        _replica.Dispose();
    }

    /// <summary>Forwards the topology under the lock, so that it never goes backwards. Any thread.</summary>
    private void Look()
    {
        lock (_looking)
        {
            // A slot move does not wake the driver: redis-cli moves thousands of slots in a row.
            var (seen, topology) = (_seen, _source.Topology);
            if (seen is not null && seen.ClusterId == topology.ClusterId && ReferenceEquals(seen.Shards, topology.Shards)
                && ReferenceEquals(seen.Nodes, topology.Nodes) && ReferenceEquals(seen.Settings, topology.Settings)
                && !topology.IsManaged()) // There, the minimum of copies depends on the slots.
            {
                return;
            }

            _seen = topology;
            Count(ReplicaInput.Settings.Of(topology).Ack == AckKind.Durable);
            if (PossibleLoss.In(topology) is { } loss && seen is not null && loss != PossibleLoss.In(seen)
                && _source is not HostedClusterSource)
            {
                NodeLog.WritesMayBeLost(_log, loss.Shard.ToString(), loss.Epoch);
            }

            _driver.Follow(topology, _source.Self);
        }
    }

    /// <summary>Syncs at once if only durable copies count: <c>everysec</c> would delay every reply.</summary>
    private void Count(bool whenDurable)
    {
        if (_replica.SyncsAtOnce != whenDurable)
        {
            _replica.SyncsAtOnce = whenDurable;
            if (whenDurable && !_replica.IsLogged)
            {
                NodeLog.NothingDurable(_log);
            }
        }
    }
}
