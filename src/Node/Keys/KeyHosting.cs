using Trefoil.Admin.Checks;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Sentinel;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;
using Trefoil.Node.Browsing;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Sharding.Copies;

namespace Trefoil.Node.Keys;

/// <summary>A node's key-value data model. Acknowledged writes are recovered before its port opens.</summary>
internal sealed class KeyHosting(NodeContext node, MemberStart start, Action stopRequested) : IDataModel
{
    private Func<string?> _unwritable = static () => null;
    private Func<string?> _hostedUnready = static () => null;

    public string? Unready() => node.Cluster.AcceptsWrites
        ? _unwritable() ?? _hostedUnready()
        : node.Cluster.RefusalReason ?? "writes are refused";

    /// <summary>The control plane moves a leaving node's slots and replicas.</summary>
    public string? Drain() => null;

    public IEnumerable<CopyProgress> Copies() => node.Probes.AllKeys.Select(KeyCopies.Of).OfType<CopyProgress>();

    public IEnumerable<Finding> Findings() =>
        from member in node.Probes.AllKeys
        from path in member.Storage!.Discarded.Lost
        let file = Path.Join(member.Settings.Directory, path)
        select new Finding(
            FindingKind.WritesMayBeLost,
            $"a new primary lacked acknowledged writes of keys, which are in '{file}'");

    public async Task<StartFailure?> StartAsync(CancellationToken cancellation)
    {
        var (config, log, control) = (node.Config, node.Log, start.Control);
        if (HeapLimit.Given > 0)
        {
            node.Stops.Push(Shutdown.Step(HeapLimit.Share(node.Time, log, Lend).Dispose));
        }

        var (own, failure) = KeyMember.Open(node, start, node.Random, stopRequested, node.Stops);
        if (own is not { Server: { Settings: var settings } server })
        {
            return failure;
        }

        node.Probes.Keys = server;
        server.Primary.ExpectsStandalone = config.MustJoin && !config.IsSharded;
        if (HeapLimit.Given > 0)
        {
            KeyNotices.MemoryLimited(
                log, HeapLimit.Given >> 20, settings.MaxMemory >> 20, settings.Limits.MaxBulk >> 20);
        }

        if (control is not null)
        {
            control.TakeSlotsWith(() => settings.PeerPassword);
            control.Source.HandOverThrough(own.Replication!.TakeOverAsync);
            WatchPrimary(own, control);
            var hosted = new HostedMembers(node, control, server, node.Random.Fork(), stopRequested);
            node.Stops.Push(hosted.DisposeAsync);
            _hostedUnready = hosted.Unready;
            failure = await hosted.StartAsync();
        }

        return failure ?? await ListenAsync(server, cancellation);
    }

    private async Task<StartFailure?> ListenAsync(KeyValueServer server, CancellationToken cancellation)
    {
        var (config, stops) = (node.Config, node.Stops);
        if (config.SentinelPort > 0)
        {
            SentinelListener.Announce(server, config.SentinelPort, SentinelSettings.DataPort(config));
        }

        try
        {
            var listener = await RespListener.StartAsync(server, node.Endpoint(config.RespPort), cancellation);
            stops.Push(listener.DisposeAsync);
            stops.Push(server.Primary.AwaitRelaysAsync);
            KeyRoutes.Add(node);
            node.Api.NodeRoutes["/primary"] = exchange => PrimaryRoute.AnswerAsync(exchange, server);
        }
        catch (IOException error)
        {
            return error is DataPortException
                ? node.PortFailure("sentinel_data_port", server.Primary.DataPort, error)
                : node.PortFailure("resp_port", config.RespPort, error);
        }

        return config.SentinelPort == 0 ? null : await StartSentinelAsync(server, cancellation);
    }

    private async Task<StartFailure?> StartSentinelAsync(KeyValueServer server, CancellationToken cancellation)
    {
        var (port, name) = (node.Config.SentinelPort, node.Config.SentinelName);
        try
        {
            var listener = await SentinelListener.StartAsync(server, node.Endpoint(port), name, cancellation);
            node.Stops.Push(listener.DisposeAsync);
            return null;
        }
        catch (IOException error)
        {
            return node.PortFailure("sentinel_port", port, error);
        }
    }

    /// <summary>Connects the relay, the link tests and readiness to each other.</summary>
    private void WatchPrimary(KeyMember own, ControlHosting hosting)
    {
        var server = own.Server;
        server.Primary.Paths.Doubt = hosting.Links.Doubt;

        // Without a Raft leader the primary loses its lease, and no topology change reports that.
        var readiness = new KeyReadiness(
            server.Primary, server.TcpDialer(), node.Security.Access, node.Time,
            () => own.Replication!.MissedPrimary is not null || hosting.Control.Status.Leader.IsNone);
        readiness.Start();
        node.Stops.Push(readiness.DisposeAsync);
        _unwritable = () =>
            readiness.Problem ?? (own.IsCatchingUp ? "this replica is catching up with its primary" : null);
    }

    /// <summary>Lowers the limit of the keys by what the catalog of time series has taken of their memory.</summary>
    private void Lend()
    {
        var (group, catalogBytes) = (node.Probes.Keys?.Member.Group, node.Points?.CatalogBytes ?? 0);
        group?.LentBytes = MemoryBudget.OfProcess.TakenBy(catalogBytes);
        group?.CatalogBytes = MemoryBudget.OfProcess.BeyondFloor(catalogBytes);
    }
}
