using System.Text.Json;
using System.Text.Json.Serialization;
using Trefoil.Node.Context;

namespace Trefoil.Node.Overview;

/// <summary>The response of <c>/v1/overview</c>. Times are Unix milliseconds.</summary>
/// <remarks><c>Self</c> and a node's <c>Primary</c> are ids. Migrations and events use RESP addresses.</remarks>
internal sealed record ClusterOverview(
    long Time, ClusterFacts Cluster, string Self, Safety Safety, IReadOnlyList<NodeRow> Nodes,
    IReadOnlyList<ModelCopies> Models, IReadOnlyList<Transfer> Migrations, IReadOnlyList<ClusterEvent> Events)
{
    public ClusterOverview WithSamples(Func<NodeRow, IEnumerable<VitalSample>> choose) =>
        this with { Nodes = [.. Nodes.Select(node => node with { Samples = [.. choose(node)] })] };
}

/// <remarks>Only a standby has <c>LagSeconds</c>.</remarks>
internal sealed record ClusterFacts(
    string Name, string Id, string Mode, bool Sharded, string Replication, bool Standalone, string Role,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] double? LagSeconds = null);

internal sealed record Safety(string Level, string Summary, IReadOnlyList<SafetyFinding> Findings)
{
    /// <summary>All data is served, all nodes are up, and losing any one node loses no acknowledged write.</summary>
    public const string Safe = "safe";

    public const string Degraded = "degraded";

    /// <summary>Some data cannot be read or written through this node.</summary>
    public const string Unavailable = "unavailable";
}

internal sealed record SafetyFinding(
    string Severity, string Code, string Text,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Advice = null);

internal sealed record NodeRow(
    string Id, string Address, string? Api, string Zone, string? Version, string State, bool Reachable, bool Ready,
    IReadOnlyList<string> NotReady, string KeyRole, string? Primary, string Raft, IReadOnlyList<int[]> Slots,
    int AssertionRanges, int TimeseriesRanges, long? UptimeSeconds, long? Keys, long? Claims,
    IReadOnlyList<VitalSample> Samples, string? Commit = null, int? MaxFeatureLevel = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<MemberRow>? Members = null);

/// <summary>One of a node's several key members. The node's <c>Slots</c> are then those of its primaries.</summary>
internal sealed record MemberRow(
    string Id, string Address, string KeyRole, string? Primary, IReadOnlyList<int[]> Slots, long? Keys);

/// <summary>A slot migration, or a copy in progress.</summary>
internal sealed record Transfer(string Model, string? From, string To, string What, string Phase, double? Progress);

internal sealed record ClusterEvent(long Time, string Severity, string? Node, string Text);

[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Web, RespectNullableAnnotations = true, RespectRequiredConstructorParameters = true)]
[JsonSerializable(typeof(ClusterOverview))]
internal sealed partial class OverviewJson : JsonSerializerContext;
