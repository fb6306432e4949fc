using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.SlotMigration;
using Trefoil.Node.Cluster;
using Trefoil.Node.Drivers.Migrations;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Replication.Migration;

namespace Trefoil.Node.Keys;

/// <summary>Wires up this node's slot migrations: the slots' contents, the migration core and the I/O.</summary>
internal sealed class SlotMigrations : IDisposable
{
    private readonly KeyMigration _slots;
    private readonly MigrationDriver _driver;
    private readonly IClusterSource _source;
    private readonly Lock _looking = new();

    private SlotMigrations(KeyMigration slots, MigrationDriver driver, IClusterSource source) =>
        (_slots, _driver, _source) = (slots, driver, source);

    /// <summary>Starts the driver, which sleeps until the topology shows a migration of this node's shard.
    /// <paramref name="fatal"/> ends the process.</summary>
    public static SlotMigrations Start(
        KeyValueServer server, NodeId hosted, ControlHosting control, string clusterName, ILogger log,
        Action<string> fatal)
    {
        var (source, transport, self) = (server.Cluster, control.Transport, control.Address);
        var slots = new KeyMigration(server);
        var callbacks = new MigrationCallbacks
        {
            Propose = build => source.ProposeAsync(build, CancellationToken.None).AsTask(),
            Reported = server.Moves.Publish,
            Note = (what, detail) => ProtocolLog.Write(log, source.Topology, what, KeyNotices.About(server, detail)),
            Fatal = fatal,
        };
        var driver = new MigrationDriver(
            (id, now) =>
            {
                slots.Forget();
                return new MigrationNode(id, WithinHeapLimit(new MigrationConfig()), slots, now);
            },
            transport, clusterName, self, source.Topology, source.Self, callbacks,
            server.Time);
        var migrations = new SlotMigrations(slots, driver, source);
        transport.MigrationReceivers[hosted] = driver.Take;
        source.TopologyChanged += migrations.Look;
        migrations.Look();
        driver.Start();
        return migrations;
    }

    /// <summary>Forwards replication status: migrations need a serving primary and replicated imports.</summary>
    public void Report(ReplicaStatus status) => _driver.Report(status);

    public void LogGrew() => _driver.LogGrew();

    public void Dispose()
    {
        _source.TopologyChanged -= Look;
        _driver.Dispose();
        _slots.Dispose();
    }

    /// <summary>Forwards the topology under the lock, so that it never goes backwards. Any thread.</summary>
    /// <remarks>Commands read <see cref="IClusterSource.Topology"/> directly, so they already see it.</remarks>
    private void Look()
    {
        lock (_looking)
        {
            _driver.Follow(_source.Topology, _source.Self);
        }
    }

    private static MigrationConfig WithinHeapLimit(MigrationConfig usual) => usual with
    {
        WindowBytes = HeapLimit.ScaleWindow(usual.WindowBytes),
        TotalWindowBytes = HeapLimit.ScaleWindow(usual.TotalWindowBytes),
    };
}
