using System.Globalization;
using Microsoft.Extensions.Logging;
using Trefoil.Admin.Snapshots;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Cluster;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Node.Recovery;
using Trefoil.Node.Security;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Node.Context;

/// <summary>Whether a node may serve claims and points, and whether it is ready. Any thread.</summary>
internal sealed class NodeStatus(
    IClusterSource cluster, IClusterKind kind, NodeConfig config, NodeSecurity security, TimeProvider time)
{
    private readonly TaskCompletionSource<string> _restart = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile bool _isStopping;

    /// <summary>The stores in which damage was found and not repaired.</summary>
    public DamageReports Damage { get; } = new(config);

    public DiskWatch Disk { get; } = new();

    public PauseWatch Pauses { get; } = new(TimeProvider.System);

    public RoomWatch Room { get; } = new(cluster, config, time);

    /// <summary>Admission control for claim and point requests.</summary>
    public DiskGate Requests { get; } = new();

    public HandOverWatch HandOver { get; } = new(cluster);

    public ClockStatus Clock { get; } = new(cluster, time);

    /// <summary>Completes when the node should start again at once. It is unready from then on.</summary>
    public Task RestartWanted => _restart.Task;

    /// <summary>Null until every model has started.</summary>
    public IReadOnlyList<IDataModel>? Models { get; set; }

    /// <summary>Why requests for claims and points are refused; null if they are served.</summary>
    public string? Refusal => kind.Refusal;

    /// <summary>Why a node of a static cluster serves no claims: it has lost its only copy. Null if it has not.</summary>
    public string? LostClaims { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The same for points, which it serves if other owners can refill all its shards.</summary>
    public string? LostPoints { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The copies that this node lacks. Until its stores are open, it cannot tell that it has any.</summary>
    public IReadOnlyList<CopyProgress> Copies => Models is { } models
        ? [.. models.SelectMany(model => model.Copies())]
        : [Opening ?? CopyProgress.Starting];

    /// <summary>The files that a starting node copies from a peer; null if it copies none.</summary>
    public CopyProgress? Opening { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>The fields that TREFOIL.PEER adds for <c>trefoil cluster</c>.</summary>
    public IEnumerable<KeyValuePair<string, string>> Fields()
    {
        if (Damage.Reasons is [_, ..] reasons)
        {
            yield return new(Departures.DamageField, string.Join(' ', reasons));
        }

        if (Copies is [_, ..] copies)
        {
            yield return new(CopyField.Name, CopyField.Write(copies));
        }

        if (Disk.Stall is { } stall)
        {
            yield return new(MemberView.StallField, stall);
        }

        yield return new(MemberView.SpareField, Room.Disk.Spare.ToString(CultureInfo.InvariantCulture));
        yield return new(MemberView.RangeBytesField, Room.RangeBytes.ToString(CultureInfo.InvariantCulture));
        if (config.MemberPorts.Count > 0)
        {
            var ports = config.MemberPorts.Select((_, index) => MemberPorts.Of(config, index + 1)?.Announced);
            yield return new(MemberView.PortsField, string.Join(',', ports));
        }

        if (Room.Problem is { } full)
        {
            yield return new(FullDisks.Field, full);
        }

        if (cluster.Topology.Machines.Where(node => cluster.HealthOf(node.Id).IsCutOff).ToList() is [_, ..] unreachable)
        {
            yield return new(MemberView.CutOffField, string.Join(',', unreachable.Select(node => node.RespId)));
        }

        if (HandOver.Unsent is { } unsent)
        {
            yield return new(Departures.UnsentField, unsent);
        }
    }

    public bool IsStopping => _isStopping;

    public void Stop() => _isStopping = true;

    public void RequestRestart(ILogger log, string reason)
    {
        if (_restart.TrySetResult(reason))
        {
            NodeLog.Restarting(log, reason);
        }
    }

    /// <summary>Call when the disk starts to hang, and when it responds again.</summary>
    public void FollowDisk()
    {
        if (Disk.Stall is { } stall)
        {
            Requests.Shut(stall);
        }
        else
        {
            Requests.Open();
        }
    }

    /// <summary>Why the node, or one data model, should get no load-balanced requests; empty if ready.</summary>
    public IReadOnlyList<string> Unready(IDataModel? only = null)
    {
        var models = only is null ? Models : [only];
        if ((_isStopping ? "stopping" : Refusal ?? (models is null ? "starting" : null)) is { } refusal)
        {
            return [refusal];
        }

        string?[] reasons =
        [
            Disk.Stall,
            LostClaims,
            .. Damage.Reasons,
            _restart.Task.IsCompleted ? $"this node must restart, because {_restart.Task.Result}" : null,
            CertificateEnding(within: TimeSpan.Zero),
            Clock.Unready,
            .. models!.Select(model => model.Unready()),
            cluster.Topology.IsManaged() && !cluster.HasMajority ? "a majority of the Raft voters is down" : null,
            kind.LeaseProblem(Clock),
        ];
        return [.. reasons.OfType<string>()];
    }

    /// <summary>Null unless the certificate ends within a time. After that, new clients cannot connect.</summary>
    public string? CertificateEnding(TimeSpan within)
    {
        var end = security.Tls is { } tls ? ProcessMetrics.EndOf(tls) : DateTimeOffset.MaxValue;
        var left = end - time.GetUtcNow();
        return left > within ? null
            : $"this node's or its CA's certificate {(left.Ticks > 0 ? "ends" : "ended")} at {end:u}";
    }

    /// <summary>Why too few nodes are up to write to any range of a kind; null if there are enough.</summary>
    public string? Unwritable(RangeKind model) => Readiness.Unwritable(
        cluster.Topology, model, node => cluster.HealthOf(node).State is NodeLiveness.Alive or NodeLiveness.Suspect);
}
