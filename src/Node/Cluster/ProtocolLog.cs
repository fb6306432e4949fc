using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Trefoil.ControlPlane;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;

namespace Trefoil.Node.Cluster;

/// <summary>Logs the notes of the protocol cores, with addresses in place of node ids.</summary>
/// <remarks>Routine steps have the level debug, because the timeline logs their outcome.</remarks>
internal static partial class ProtocolLog
{
    public static void Write(ILogger log, Topology topology, ControlEvent what, string detail)
    {
        var level = what switch
        {
            ControlEvent.Promoting when detail.EndsWith(ElectionOutcome.MayBeLost, StringComparison.Ordinal) =>
                LogLevel.Warning,
            ControlEvent.Founded or ControlEvent.Offered or ControlEvent.Joined or ControlEvent.BecameLeader
                or ControlEvent.LostLeadership or ControlEvent.VotersChanging or ControlEvent.SnapshotInstalled
                or ControlEvent.ElectionBegins or ControlEvent.Promoting => LogLevel.Debug,
            _ => LogLevel.Information,
        };
        if (log.IsEnabled(level))
        {
            var (name, text) = (what.ToString(), WithAddresses(detail, topology));
            NodeLog.Control(log, level, name, text);
        }
    }

    public static void Write(ILogger log, Topology topology, ReplicaEvent what, string detail)
    {
        var isRoutine = what is ReplicaEvent.BeganEpoch or ReplicaEvent.NotBegun or ReplicaEvent.Serving
            or ReplicaEvent.Deposed or ReplicaEvent.Fenced or ReplicaEvent.Following or ReplicaEvent.Linked
            or ReplicaEvent.SetProposed or ReplicaEvent.SetChanged;
        var level = isRoutine ? LogLevel.Debug : LogLevel.Information;
        if (log.IsEnabled(level))
        {
            var (name, text) = (what.ToString(), WithAddresses(detail, topology));
            NodeLog.Replica(log, level, name, text);
        }
    }

    public static void Write(ILogger log, Topology topology, MigrationEvent what, string detail)
    {
        var isFault = what is MigrationEvent.Refused or MigrationEvent.Failed or MigrationEvent.Malformed;
        var level = isFault ? LogLevel.Information : LogLevel.Debug;
        if (log.IsEnabled(level))
        {
            var (name, text) = (what.ToString(), WithAddresses(detail, topology));
            NodeLog.Migration(log, level, name, text);
        }
    }

    /// <summary>The address at which clients know a member; its id if it is not in the topology.</summary>
    public static string NameOf(NodeId member, Topology topology) =>
        topology.Find(member) is { Endpoints: var at } ? new HostPort(at.Host, at.RespPort).ToString() : $"{member}";

    private static string WithAddresses(string detail, Topology topology) =>
        NodeIds().Replace(detail, id => NodeId.TryParse(id.Value, out var member) ? NameOf(member, topology) : id.Value);

    /// <summary>A shard has the id of its first primary, whose address would mislead.</summary>
    [GeneratedRegex(@"(?<!shard )\b[0-9a-f]{32}\b")]
    private static partial Regex NodeIds();
}
