using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Planning;
using Trefoil.Sharding.Routing;

namespace Trefoil.Admin.Snapshots;

/// <summary>A snapshot of a cluster, built from its members' reports. Pure.</summary>
/// <param name="Best">The report with the highest topology version.</param>
/// <param name="Members">Primaries by first slot, those without slots last, each followed by its replicas.</param>
internal sealed record ClusterView(NodeReport Best, IReadOnlyList<MemberView> Members)
{
    private readonly ILookup<string, MemberView> _byId = Members.ToLookup(member => member.Id);
    private readonly ILookup<string, MemberView> _byPrimary = Members.ToLookup(member => member.PrimaryId);

    public IReadOnlyList<MemberView> Members
    {
        get;
        init => (field, _byId, _byPrimary) =
            (value, value.ToLookup(member => member.Id), value.ToLookup(member => member.PrimaryId));
    } = Members;

    /// <summary>The full topology; null unless requested, and in a static cluster.</summary>
    public Topology? Topology { get; init; }

    /// <summary>The cluster file of a static cluster; null unless requested.</summary>
    public ClusterFile? File { get; init; }

    public IReadOnlyList<ModelView> Models => Topology is null ? [] : ModelView.Of(Topology, IsUp);

    /// <summary>The time-series shards that any node has in this state, ascending.</summary>
    public List<int> ClosedShards(ShardState state) =>
        [.. Reports.SelectMany(report => report.ShardStates.In(state)).Distinct().Order()];

    public IEnumerable<MemberView> Primaries => Members.Where(member => member.IsPrimary);

    /// <summary>The members that are nodes. Only <see cref="Topology"/> tells them from hosted key members.</summary>
    public IReadOnlyList<MemberView> Machines => [.. Members.Where(member => RecordOf(member)?.IsHosted != true)];

    public IEnumerable<NodeReport> Reports => Members.Select(member => member.Report).OfType<NodeReport>();

    public bool IsManaged => Best.IsManaged;

    /// <summary>The cluster's feature level. It only rises, so the highest report is the current one.</summary>
    public int Level => Reports.Append(Best)
        .Max(report => FeatureLevel.Parse(report.Info.GetValueOrDefault(FeatureLevel.InfoField)));

    public bool IsSharded => Best.Info.GetValueOrDefault("cluster_sharded") == "1";

    public bool IsStandalone => Best.Info.GetValueOrDefault("cluster_standalone") == "1";

    /// <summary>The switch from standalone to sharded has begun, and the primary has not answered yet.</summary>
    public bool IsSwitching => Best.Info.ContainsKey(StandaloneRules.InfoField);

    public RoleStatus Role => RoleStatus.Of(Best.Info);

    /// <summary>A standby records its progress in the topology, whose version then rises about once a second.</summary>
    public bool RecordsProgress => Role.Is(RoleKind.Standby);

    public int AssignedSlots => Members.Sum(member => member.SlotCount);

    public IReadOnlyList<SlotRange> FreeSlots => SlotRanges.Missing(Members.SelectMany(member => member.Ranges));

    /// <summary>All reported migrations, deduplicated, oldest first; null if no node supports the command.</summary>
    public IReadOnlyList<MigrationRow>? Migrations =>
        Reports.Any(report => report.Migrations is not null)
            ? [.. Reports.OrderByDescending(report => report.TopologyVersion).SelectMany(report => report.Migrations ?? [])
                .GroupBy(row => row.Name, StringComparer.Ordinal).Select(Told).OrderBy(row => row.Created).ThenBy(row => row.Name, StringComparer.Ordinal)]
            : null;

    public IEnumerable<MigrationRow> RunningMigrations => (Migrations ?? []).Where(row => row.IsRunning);

    /// <summary>Builds a view from each member's report, or the reason why it has none.</summary>
    public static ClusterView From(IReadOnlyList<NodeReport> reports, IReadOnlyDictionary<string, string> failures)
    {
        var best = reports.MaxBy(report => report.TopologyVersion)!;
        var byId = reports.ToLookup(report => report.Id);
        var members = best.Nodes.Select(line =>
        {
            var report = byId[line.Id].FirstOrDefault();
            return new MemberView(line, report, report is null ? failures.GetValueOrDefault(line.Id, "it was not queried") : null);
        }).ToList();
        var (ids, replicas) = (members.Select(each => each.Id).ToHashSet(), members.ToLookup(each => each.PrimaryId));
        var primaries = members.Where(member => member.IsPrimary || !ids.Contains(member.PrimaryId))
            .OrderBy(member => member.Ranges.Count == 0 ? HashSlot.Count : member.Ranges[0].Start)
            .ThenBy(member => member.Address.Host, StringComparer.Ordinal).ThenBy(member => member.Address.Port);
        return new ClusterView(best,
        [
            .. primaries.SelectMany(primary => replicas[primary.Id].Where(member => member != primary)
                .OrderBy(replica => replica.Address.Host, StringComparer.Ordinal).ThenBy(replica => replica.Address.Port).Prepend(primary)),
        ]);
    }

    public MemberView? Find(string id) => _byId[id].FirstOrDefault();

    public NodeRecord? RecordOf(MemberView member) => Topology?.FindByRespId(member.Id);

    /// <summary>The node that hosts a member, which may be the member itself.</summary>
    public MemberView MachineOf(MemberView member) =>
        (RecordOf(member) is { IsHosted: true } record ? Find(NodeRecord.RespIdOf(record.MachineId)) : null) ?? member;

    /// <summary>A node and the key members that it hosts.</summary>
    public IEnumerable<MemberView> MembersOn(MemberView machine) =>
        RecordOf(machine) is not { } record ? [machine]
        : Topology!.MembersOn(record.Id).Select(member => Find(member.RespId)).OfType<MemberView>();

    public bool IsUp(NodeId node) => Find(NodeRecord.RespIdOf(node)) is { Report: not null, Line.IsDead: false };

    public IEnumerable<MemberView> ReplicasOf(MemberView primary) => _byPrimary[primary.Id];

    /// <summary>Whether a replica is in its shard's in-sync replica set; true if that set is unknown.</summary>
    public bool Counts(MemberView replica) =>
        Find(replica.PrimaryId)?.Report?.ReplicaSet is not { Count: > 0 } set || set.Contains(replica.Id);

    public bool IsDraining(MemberView member) =>
        Best.Draining.Contains(member.Id) || (RecordOf(member) is { } record && Topology!.IsDraining(record.Id));

    /// <summary>Whether a managed cluster does not rely on this member for any keys.</summary>
    public bool IsSpare(MemberView member) => IsManaged
        && (Best.Standbys.Contains(member.Id) || (member.IsPrimary ? member : Find(member.PrimaryId))?.SlotCount == 0);

    /// <summary>The address of a member, or the first digits of the id of a non-member.</summary>
    public string NameOf(string id) => Find(id)?.Address.ToString() ?? (id.Length > 8 ? id[..8] : id);

    /// <summary>Finds a member by address, id or id prefix, or returns the reason why it cannot.</summary>
    public (MemberView? Member, string? Problem) Resolve(string name)
    {
        var found = Members.Where(member => member.Address.ToString() == name || member.Id == name).ToList();
        if (found.Count == 0 && name.Length >= ShortestPrefix && name.All(char.IsAsciiHexDigit))
        {
            found = [.. Members.Where(member => member.Id.StartsWith(name, StringComparison.OrdinalIgnoreCase))];
        }

        return found.Count switch
        {
            1 => (found[0], null),
            0 => (null, $"'{name}' is not a member of this cluster. Its members are {string.Join(", ", Members.Select(member => member.Address))}; an id or an id prefix of at least {ShortestPrefix} digits also works."),
            _ => (null, $"'{name}' could be {string.Join(" or ", found.Select(member => $"{member.Address} ({member.Id})"))}: use a longer id prefix."),
        };
    }

    /// <summary>As <see cref="Resolve"/>, but a hosted key member stands for its node.</summary>
    public (MemberView? Member, string? Problem) ResolveMachine(string name) =>
        Resolve(name) is var found && found.Member is { } member ? (MachineOf(member), null) : found;

    private const int ShortestPrefix = 4;

    /// <summary>Picks one report of a migration: a finished one, else the source's, which has the progress.</summary>
    private static MigrationRow Told(IEnumerable<MigrationRow> rows)
    {
        var all = rows.ToList();
        return all.OrderByDescending(row => !row.IsRunning).ThenByDescending(row => row.IsExport).ThenByDescending(row => row.SlotsCopied).First();
    }
}
