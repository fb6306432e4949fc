using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Replication;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Cluster;
using Trefoil.Node.Drivers.Replicas;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.Node.Keys;

/// <summary>Wires up a key member's shard replication: the WAL, the replication core, the gate and the I/O.</summary>
internal sealed class ShardReplication(
    KeyReplica replica, ServedKeys keys, ReplicaDriver driver, IClusterSource source, Func<ClusterView> view, ILogger log)
    : IShardRole, IDisposable
{
    private readonly Lock _looking = new();
    private Topology? _seen;

    public required FirstSync FirstSync { get; init; }

    public NodeId Id => source.Self;

    public bool FollowsServingPrimary => driver.Status is { Role: ReplicaRole.Replica, AckedLsn: > 0 };

    public NodeId? MissedPrimary => view() is { IsReplica: true } shown && !driver.Status.LinkUp ? shown.Primary : null;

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
        var keys = new ServedKeys(server.Gate, replica, server.Replication);
        var sync = new FirstSync();
        var callbacks = new ReplicaCallbacks
        {
            Viewed = shard =>
            {
                keys.ShardChanged(shard);
                sync.See(shard, source.Self);
            },
            AckChanged = ack =>
            {
                if (ack == AckKind.Durable && !replica.SyncsAtOnce && !replica.IsLogged)
                {
                    NodeLog.NothingDurable(log);
                }

                keys.AckChanged(ack);
            },
            Reported = (status, now) =>
            {
                keys.Reported(status, now);
                migrations.Report(status);
                sync.See(status);
            },
            Acked = keys.Acked,
            RoundEnded = keys.RoundEnded,
            Promised = keys.Promised,
            PartnersChanged = keys.PartnersChanged,
            IsUnconfirmed = () => keys.AwaitsConfirmation,
            Drained = keys.Drain,
            Opened = keys.Open,
            Closed = keys.Close,
            Paused = keys.Pause,
            Deposed = keys.Depose,
            Propose = build => source.ProposeAsync(build, CancellationToken.None).AsTask(),
            Control = input => control.Control.Post(hosted.IsNone ? input : input with { Member = hosted }),
            Note = (what, detail) => ProtocolLog.Write(log, source.Topology, what, KeyNotices.About(server, detail)),
            Fatal = fatal,
        };
        var config = ConfigOf(start, new ReplicationConfig().ForNode(control.AtStart.Boot));
        var core = new ReplicaNode(hosted.IsNone ? control.AtStart.Self : hosted, config, replica, TimeSpan.Zero);
        driver = new ReplicaDriver(core, transport, clusterName, control.Address, start.First, callbacks, new BootTime());
        var replication = new ShardReplication(replica, keys, driver, source, () => server.Member.View, log)
        {
            FirstSync = sync,
        };
        replica.OnAppended(() =>
        {
            driver.LogGrew();
            migrations.LogGrew();
        });
        server.Gate.Unconfirmed = driver.LogGrew;
        transport.ReplicaReceivers[hosted] = driver.Handle;
        source.TopologyChanged += replication.Look;
        replication.Look();
        driver.Start();
        return replication;
    }

    public Task HandOverToAsync(NodeId successor) => driver.HandOver(successor);

    public async ValueTask<CommandResult> TakeOverAsync(CancellationToken cancellation) =>
        await driver.HandOver(source.Self).WaitAsync(cancellation) is { } error
            ? new CommandResult.Refused("ERR " + error)
            : CommandResult.Ok;

    public void TakeLease(ulong epoch, long promised, long until)
    {
        if (keys.TakeLease(epoch, promised, until, driver.Status) is { } input)
        {
            driver.Post(input);
        }
    }

    public void ReportUnreachable(HostPort address) => driver.ReportUnreachable(address);

    public void Dispose()
    {
        source.TopologyChanged -= Look;
        driver.Dispose();
        replica.Dispose();
    }

    private static ReplicationConfig ConfigOf(MemberStart start, ReplicationConfig usual) => usual with
    {
        // An old directory can repeat a boot epoch, but must not repeat a session that the primary has seen.
        FirstNumber = start.FirstNumber | (uint)(TimeProvider.System.GetUtcNow().Millisecond << 12),
        WindowBytes = HeapLimit.ScaleWindow(usual.WindowBytes),
    };

    /// <summary>Forwards the topology under the lock, so that it never goes backwards. Any thread.</summary>
    private void Look()
    {
        lock (_looking)
        {
            var topology = source.Topology;
            var isNewLoss = _seen is not null && PossibleLoss.In(topology) != PossibleLoss.In(_seen);
            if (isNewLoss && PossibleLoss.In(topology) is { } loss && source is not HostedClusterSource)
            {
                NodeLog.WritesMayBeLost(log, loss.Shard.ToString(), loss.Epoch);
            }

            _seen = topology;
            driver.Follow(topology, source.Self);
        }
    }
}
