using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Node.Cluster;
using Trefoil.Node.Context;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Upkeep;

/// <summary>What only this node can tell the check and the dashboard. Any thread; it never waits for the disk.</summary>
internal sealed class OwnFindings(NodeContext node)
{
    private const string Diverged = "the cluster has lost changes that this node has committed, so another node has "
        + "returned with old files. This one may have the only copy of some writes: keep its data directory, and start it "
        + "with an empty one";

    private const string StaleReads = "stale_reads is on, so a read of claims or points can miss acknowledged writes";

    private static readonly TimeSpan MaxLag = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan RenewWithin = TimeSpan.FromDays(30);

    /// <summary>Logs a certificate that ends soon, now and every few hours.</summary>
    public void Start()
    {
        var timer = node.Time.CreateTimer(_ => LogCertificate(), null, TimeSpan.Zero, TimeSpan.FromHours(6));
        node.Stops.Push(timer.DisposeAsync);
    }

    /// <summary>What the node adds to TREFOIL.PEER: its own findings, its settings and its status.</summary>
    public IEnumerable<KeyValuePair<string, string>> Fields() => Findings()
        .Select(found => KeyValuePair.Create(MemberView.FindingPrefix + found.Code, found.Text))
        .Concat((node.Probes.Keys?.Shared.Reported ?? [])
            .Select(setting => KeyValuePair.Create(MemberView.SettingPrefix + setting.Key, setting.Value)))
        .Append(KeyValuePair.Create(MemberView.ChosenField, string.Join(',', node.Kind.ChosenKeys)))
        .Concat(node.Status.Fields())
        .Concat(node.Restore.Fields());

    private IEnumerable<Finding> Findings()
    {
        var status = node.Status;
        if (status.Models is not { } models)
        {
            return []; // The node reports that it is opening its stores.
        }

        var clock = status.Clock.Problem;
        var isExplained = clock is not null || status.Disk.Stall is not null || status.Damage.Any;
        (FindingKind Kind, string? Text)[] own =
        [
            (FindingKind.WritesMayBeLost, node.Kind.HasDiverged ? Diverged : null),
            (FindingKind.ClockWrong, clock),
            (FindingKind.NodeUnready, isExplained ? null : string.Join("; ", node.Api.NotReady())),
            (FindingKind.ReadsUnconfirmed, UnconfirmedReads()),
            (FindingKind.WritesUnsynced, UnsyncedWrites()),
            (FindingKind.StaleReads, node.Config.AllowsStaleReads ? StaleReads : null),
            (FindingKind.CertificateEnding, status.CertificateEnding(RenewWithin)),
            (FindingKind.ArchiveBehind, node.Backup.Metrics.ArchiveProblem(node.Time.GetUtcNow().ToUnixTimeMilliseconds())),
            (FindingKind.UserWithheld, WithheldUser()),
        ];
        return own.Where(found => !string.IsNullOrEmpty(found.Text)).Select(found => new Finding(found.Kind, found.Text!))
            .Concat(Lags()).Concat(models.SelectMany(model => model.Findings()));
    }

    private string? UnconfirmedReads()
    {
        var topology = node.Cluster.Topology;
        var cause = node.Config.ConfirmReads switch
        {
            false => "is off",
            true when topology.WantedMode == ReplicationMode.Asynchronous => "has no effect in asynchronous mode",
            _ => null,
        };
        return node.Kind.CanFailOver && cause is not null
            ? $"confirm_reads {cause}, so a primary that was paused can serve stale keys"
            : null;
    }

    private string? UnsyncedWrites() =>
        node.Cluster.Topology.SettingOf(PortableSettings.AckKey) != "received" ? null
        : node.Config.AppendOnly ? "replication_ack is received, so a power failure can lose acknowledged keys"
        : "appendonly is false, so a crash can lose acknowledged keys";

    private IEnumerable<Finding> Lags() =>
        from machine in node.Cluster.Topology.Machines
        where Lags(machine)
        let address = new HostPort(machine.Endpoints.Host, machine.Endpoints.RespPort)
        select new Finding(FindingKind.NodeLags, $"{address} has lacked acknowledged writes for over {MaxLag.Seconds} s");

    /// <summary>An owner of claims or points knows its own lag, and a primary of keys that of its replicas.</summary>
    private bool Lags(NodeRecord machine) => machine.Id == node.Cluster.Self
        ? node.Probes.Leaderless.Any(model => model.OwnLag() > MaxLag)
        : node.Cluster.IsUp(machine.Id) && node.Probes.KeyLagOf(machine.Id) > MaxLag;

    /// <summary>Only the name: the rules have the hashes of passwords.</summary>
    private string? WithheldUser() => UserSettings.WithheldIn(node.Cluster.Topology) is var (name, _)
        ? $"The source has changed or lacks the user '{name}', and this cluster keeps its own for the follower's login"
        : null;

    private void LogCertificate()
    {
        if (node.Status.CertificateEnding(RenewWithin) is { } ending)
        {
            NodeLog.CertificateEnding(node.Log, ending);
        }
    }
}
