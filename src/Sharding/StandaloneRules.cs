using System.Globalization;
using Trefoil.Primitives;

namespace Trefoil.Sharding;

/// <summary>The topology rules of standalone mode: all slots stay in one shard until the mode has ended.</summary>
/// <remarks>
/// Setting <c>sharded</c> only begins the switch. The mode is then <see cref="Closing"/>, in which no primary changes a
/// database other than 0. The primary checks that those are empty and answers with
/// <see cref="TopologyCommand.EndStandalone"/>, which counts only for that request and in that primary's epoch.
/// </remarks>
internal static class StandaloneRules
{
    public const int Databases = 16;

    /// <summary>The value of <see cref="PlacementSettings.StandaloneKey"/> during the switch.</summary>
    public const string Closing = "closing";

    public const string OneShard =
        "ERR A standalone cluster keeps all slots in one shard. 'trefoil cluster manage --sharded' ends that mode";

    /// <summary>The INFO field that is present during the switch.</summary>
    public const string InfoField = "cluster_switching";

    public const string Unfinished =
        "ERR The switch to sharded mode has not finished. It continues on the primary: see 'trefoil cluster check'";

    private const string RequestKey = "sharding_request";
    private const string RefusalKey = "sharding_refusal";
    private const string Outdated = "ERR The switch to sharded mode was cancelled, or the primary has changed";

    /// <summary>The version at which the running switch began; 0 if there is none.</summary>
    public static ulong ShardingRequest(this Topology topology) =>
        ulong.TryParse(topology.SettingOf(RequestKey), CultureInfo.InvariantCulture, out var version) ? version : 0;

    /// <summary>After a switch has ended: why the cluster is still standalone; null if it is not.</summary>
    public static string? ShardingProblem(this Topology topology) =>
        topology.IsStandalone() ? topology.SettingOf(RefusalKey) ?? "the switch to sharded mode was cancelled" : null;

    /// <summary>Why the mode cannot end while these databases hold keys.</summary>
    public static string InUse(IReadOnlyList<int> databases) =>
        (databases is [var only] ? $"database {only} holds" : $"databases {string.Join(", ", databases)} hold")
        + " keys, and a sharded cluster has only database 0. MOVE those keys to it, or delete them with FLUSHDB";

    /// <summary>The shard that holds the keys of a standalone cluster; null while no slots are assigned.</summary>
    public static ShardRecord? OnlyShard(this Topology topology) =>
        topology.OwnerOf(0) is { } owner ? topology.ShardOf(owner.Id) : null;

    /// <summary>The outcome of a command in a standalone cluster; null if the usual rules decide.</summary>
    public static (Topology, CommandResult)? Decide(Topology topology, TopologyCommand command) => command switch
    {
        TopologyCommand.SetSetting { Key: PlacementSettings.ShardedKey, Value: "" } => (Stay(topology, ""), CommandResult.Ok),
        TopologyCommand.SetSetting { Key: PlacementSettings.ShardedKey } => Begin(topology),
        TopologyCommand.AddNode { Claims.Count: > 0 } add => TopologyRules.Decide(topology, add with { Claims = [] }),
        _ when SplitsSlots(topology, command) => (topology, new CommandResult.Refused(OneShard)),
        _ => null,
    };

    public static (Topology, CommandResult) End(Topology topology, TopologyCommand.EndStandalone end)
    {
        if (end.Asked == 0 || end.Asked != topology.ShardingRequest()
            || topology.OnlyShard() is not { IsElecting: false } shard || (shard.Id, shard.Epoch) != (end.Shard, end.Epoch))
        {
            return (topology, new CommandResult.Refused(Outdated));
        }

        var next = end.Refusal.Length > 0 ? Stay(topology, end.Refusal) : With(
            topology, new(PlacementSettings.StandaloneKey, ""), new(RequestKey, ""), new(PlacementSettings.ShardedKey, "true"));
        return (next, CommandResult.Ok);
    }

    private static bool SplitsSlots(Topology topology, TopologyCommand command) => command switch
    {
        TopologyCommand.AssignSlots assign => assign.Ranges.Sum(range => (long)range.Count) != HashSlot.Count,
        TopologyCommand.SetSlotOwner set => set.Node != topology.OwnerOf(0)?.Id,
        TopologyCommand.MoveSlot move => move.To != topology.OwnerOf(0)?.Id,
        _ => command is TopologyCommand.RemoveSlots or TopologyCommand.MarkSlot or TopologyCommand.BeginMigrations,
    };

    private static (Topology, CommandResult) Begin(Topology topology)
    {
        if (topology.ShardingRequest() > 0)
        {
            return (topology, TopologyRules.Unchanged);
        }

        if (!ClusterRole.Of(topology).IsActive)
        {
            return (topology, new CommandResult.Refused(ClusterRole.NotSharded));
        }

        var request = (topology.Version + 1).ToString(CultureInfo.InvariantCulture);
        var next = With(topology, new(PlacementSettings.StandaloneKey, Closing), new(RequestKey, request), new(RefusalKey, ""));
        return next.Settings.Count > Topology.MaxSettings
            ? (topology, new CommandResult.Refused(Refusals.InvalidSetting))
            : (next, CommandResult.Ok);
    }

    private static Topology Stay(Topology topology, string refusal) =>
        With(topology, new(PlacementSettings.StandaloneKey, "true"), new(RequestKey, ""), new(RefusalKey, refusal));

    /// <summary>An empty value removes its setting.</summary>
    private static Topology With(Topology topology, params Setting[] changes) => topology with
    {
        Settings =
        [
            .. changes.UnionBy(topology.Settings, setting => setting.Key).Where(setting => setting.Value.Length > 0)
                .OrderBy(setting => setting.Key, StringComparer.Ordinal),
        ],
    };
}
