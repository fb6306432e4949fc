using Microsoft.Extensions.Logging;
using Trefoil.ControlPlane;
using Trefoil.Drivers.Control;
using Trefoil.Drivers.Peers;
using Trefoil.Drivers.Replicas;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Cluster;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.Node.Keys;

/// <summary>Wires up this node's shard replication: the WAL, the replication core, the gate and the I/O.</summary>
internal sealed class ShardReplication : IDisposable
{
    private readonly KeyReplica _replica;
    private readonly ReplicaDriver _driver;
    private readonly ConsensusClusterSource _source;
    private readonly ILogger _log;
    private readonly Lock _looking = new();
    private Topology? _seen;

    private ShardReplication(KeyReplica replica, ReplicaDriver driver, ConsensusClusterSource source, ILogger log) =>
        (_replica, _driver, _source, _log) = (replica, driver, source, log);

    public required FirstSync FirstSync { get; init; }

    /// <summary>Starts to follow a primary or to stand for election. The serving gate is closed until then.</summary>
    /// <remarks><paramref name="start"/> has the initial topology and the boot count. <paramref name="migrations"/> is
    /// notified of replication status and WAL growth. <paramref name="fatal"/> ends the process.</remarks>
    public static ShardReplication Start(
        KeyValueServer server, ConsensusClusterSource source, ControlDriver control, PeerTransport transport, string clusterName, HostPort self,
        (Topology First, NodeId Self, uint Boot) start, ILogger log, SlotMigrations migrations, Action<string> fatal)
    {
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
            Propose = build => control.Ask(token => new ControlInput.Propose(token, build), CancellationToken.None),
            Control = input => control.Post(input),
            Note = (what, detail) => NodeLog.Replica(log, what.ToString(), detail),
            Fatal = fatal,
        };
        var config = new ReplicationConfig().ForNode(start.Boot);
        var core = new ReplicaNode(start.Self, config, replica, TimeSpan.Zero);
        driver = new ReplicaDriver(core, transport, clusterName, self, start.First, callbacks, new BootTime());
        var replication = new ShardReplication(replica, driver, source, log) { FirstSync = sync };
        replica.OnAppended(() =>
        {
            driver.LogGrew();
            migrations.LogGrew();
        });
        server.Replication.Backlog = () => replica.Backlog;
        transport.ReplicaBatchReceived = driver.Handle;
        transport.Unreachable += driver.ReportUnreachable;
        source.TopologyChanged += replication.Look;
        source.HandOverThrough(replication.HandOverAsync);
        replication.Look();
        driver.Start();
        return replication;
    }

    /// <summary>On a primary: hands the shard to a replica. Completes when that is done or refused.</summary>
    public Task HandOverToAsync(NodeId replica) => _driver.HandOver(replica);

    public bool FollowsServingPrimary() => _driver.Status is { Role: ReplicaRole.Replica, AckedLsn: > 0 };

    /// <summary>Reports that this node holds a valid lease in the epoch. Any thread.</summary>
    public void Leased(ulong epoch)
    {
        if (_driver.Status.NeedsLease(epoch))
        {
            _driver.Post(new ReplicaInput.Leased(epoch));
        }
    }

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
            if (PossibleLoss.In(topology) is { } loss && seen is not null && loss != PossibleLoss.In(seen))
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

    private async ValueTask<CommandResult> HandOverAsync(CancellationToken cancellation) =>
        await _driver.HandOver(_source.Self).WaitAsync(cancellation) is { } error ? new CommandResult.Refused("ERR " + error) : CommandResult.Ok;
}
