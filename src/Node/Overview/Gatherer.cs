using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Client;
using Trefoil.Node.Configuration;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Node.Overview;

/// <summary>Builds the overview on demand. Callers within the same second share one result. Any thread.</summary>
internal sealed class Gatherer(NodeContext node, ClusterWatcher watcher, MemberCalls calls) : IAsyncDisposable
{
    /// <summary>Just below the feed's interval, so that a lone viewer never gets the same overview twice.</summary>
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(900);

    private readonly Lock _gate = new();
    private Task<ClusterOverview>? _latest;
    private long _began;
    private IReadOnlyList<Finding> _lastFindings = [];
    private bool _isClosed;

    /// <summary>The overview, with all samples; null once the node has stopped gathering.</summary>
    public Task<ClusterOverview>? GetAsync()
    {
        lock (_gate)
        {
            if (_isClosed)
            {
                return null;
            }

            if (_latest is null || (_latest.IsCompleted && node.Time.GetElapsedTime(_began) >= Fresh))
            {
                (_latest, _began) = (Task.Run(GatherAsync), node.Time.GetTimestamp());
            }

            return _latest;
        }
    }

    /// <summary>Waits for a running collection to finish, and closes the connections.</summary>
    public async ValueTask DisposeAsync()
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        await (_latest ?? Task.CompletedTask).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await calls.DisposeAsync();
    }

    /// <summary>Merges the reports, preferring this node's on a tie. Without any, uses this node's own map.</summary>
    private static ClusterView ViewOf(Moment now, MemberAnswer[] answers)
    {
        List<NodeReport> reports =
            [.. answers.OrderByDescending(answer => answer.Node.Id == now.Self).Select(answer => answer.Report).OfType<NodeReport>()];
        var byId = answers.ToDictionary(answer => answer.Node.RespId);
        var view = reports.Count > 0
            ? ClusterView.From(reports, byId.Where(pair => pair.Value.Failure is not null).ToDictionary(pair => pair.Key, pair => pair.Value.Failure!))
            : new(new(default, 0, [], new Dictionary<string, string>(), new Dictionary<string, string>(), null),
                [.. answers.Select(answer => new MemberView(LineOf(answer.Node), null, answer.Failure))]);
        return view with
        {
            Topology = now.Topology,
            Members =
            [
                .. view.Members.Select(member => byId.GetValueOrDefault(member.Id) is { } answer
                    ? member.With(answer.Peer) with { Damage = answer.Damage }
                    : member),
            ],
        };

        NodeLine LineOf(NodeRecord member) => new(
            member.RespId, MemberCalls.AddressOf(member), member.IsPrimary ? [] : ["slave"],
            member.IsPrimary ? "" : NodeRecord.RespIdOf(member.PrimaryId), [.. now.Topology.RangesOf(member.Id)], []);
    }

    private async Task<ClusterOverview> GatherAsync()
    {
        var (now, _) = watcher.Look();
        var topology = now.Topology;
        var answers = await calls.AskAsync(topology.Find(now.Self) is null
            ? [.. topology.Nodes, new() { Id = now.Self, Endpoints = Announcement.Of(node.Config) }]
            : topology.Nodes);
        var view = ViewOf(now, answers);

        // Nodes learn of a change at different times, so a difference counts only if it is seen twice.
        (var before, _lastFindings) = (_lastFindings, [.. Check.Of(view)]);
        List<Finding> findings = [.. _lastFindings.Where(found => !MayPass(found, view) || before.Contains(found))];
        var role = node.Role.Current;
        var models = node.Kind.CopiesOf(node, topology, view.IsUp, Verdict.HasMajority(view));
        var (mode, keys, points) = node.Kind.ModesOf(topology);
        string[] asynchronous =
            [.. new[] { ("keys", keys), ("points", points) }.Where(model => model.Item2 == ReplicationMode.Asynchronous).Select(model => model.Item1)];
        var order = answers.OrderBy(answer => answer.Node.Ordinal).GroupBy(answer => answer.Node.MachineId)
            .Select(members => RowOf([.. members], view, now))
            .OrderBy(row => row.Address.Length).ThenBy(row => row.Address, StringComparer.Ordinal);
        return new(
            now.Time,
            new(topology.ClusterName.Length > 0 ? topology.ClusterName : node.Config.ClusterName, topology.ClusterId.ToString(),
                mode, topology.IsSharded() || models[0].Ranges > 1,
                keys switch { ReplicationMode.Quorum => "quorum", ReplicationMode.Synchronous => "sync", _ => "async" },
                topology.IsStandalone(), role.Name, RoleReport.LagMs(role, now.Time) / 1000.0),
            NodeRecord.RespIdOf(now.Self), Verdict.Of(view, models, findings, asynchronous), [.. order], models,
            Transfers.Of(view, topology), watcher.Look().Events);
    }

    /// <summary>On a standby the check has allowed for that already, and no two looks show the same versions.</summary>
    private static bool MayPass(Finding found, ClusterView view) =>
        found.Kind == FindingKind.MapDiffers || (found.Kind == FindingKind.TopologyLags && !view.RecordsProgress);

    private static MemberRow KeysOf(MemberAnswer answer, Topology topology)
    {
        var member = answer.Node;
        var primary = member.IsPrimary ? member.Id : member.PrimaryId;
        var holdsKeys =
            topology.ShardOf(member.Id) is { } shard ? topology.HoldsKeys(shard) : topology.SlotCountOf(primary) > 0;
        return new(
            member.RespId, MemberCalls.AddressOf(member).ToString(),
            !holdsKeys || topology.IsStandby(member.Id) ? "none" : member.IsPrimary ? "primary" : "replica",
            member.IsPrimary ? null : NodeRecord.RespIdOf(primary),
            [.. topology.RangesOf(primary).Select(range => new[] { range.Start, range.End })], answer.Report?.Keys);
    }

    /// <summary>A node's several key members as one.</summary>
    private static MemberRow Sum(List<MemberRow> members) => members[0] with
    {
        KeyRole = members.Exists(member => member.KeyRole == "primary") ? "primary"
            : members.Exists(member => member.KeyRole == "replica") ? "replica" : "none",
        Primary = null,
        Slots = [.. members.Where(each => each.Primary is null).SelectMany(each => each.Slots).OrderBy(run => run[0])],
        Keys = members[0].Keys is null ? null : members.Sum(member => member.Keys),
    };

    /// <summary>The node's own answer comes first, then those of the key members that it hosts.</summary>
    private NodeRow RowOf(List<MemberAnswer> answers, ClusterView view, Moment now)
    {
        var (answer, topology) = (answers[0], now.Topology);
        var ((member, report, _), details) = (answer, answer.Details);
        var (id, at) = (member.Id, member.Endpoints);
        var members = answers.ConvertAll(each => KeysOf(each, topology));
        var keys = topology.HasHostedMembers() ? Sum(members) : members[0];
        List<string> notReady = report is null ? ["it does not answer"]
            : details is not null ? [.. details.NotReady]
            : view.Find(member.RespId)?.Stall is { } stall ? [stall]
            : report.IsClusterOk ? [] : ["cluster_state is fail"];
        var raft = report?.Info.GetValueOrDefault("raft_role") is ("leader" or "learner") and var role ? role
            : view.Best.Voters.Contains(member.RespId) ? "voter" : "none";
        return new(
            member.RespId, MemberCalls.AddressOf(member).ToString(),
            at.ApiPort == 0 ? null : $"{(node.Security.Tls?.Dialer is null ? "http" : "https")}://{new HostPort(at.Host, at.ApiPort)}",
            member.Zone, report?.Version, report is null ? node.Kind.StateOfSilent(now.StateOf(id)) : now.StateOf(id),
            report is not null, notReady.Count == 0, notReady, keys.KeyRole, keys.Primary, raft, keys.Slots,
            topology.Ranges.Ranges.Count(range => range.IsOwnedBy(id)),
            node.Kind.ShardsOn(id, topology),
            report?.UptimeSeconds, keys.Keys, details is { HasClaims: true } ? details.Claims : null, answer.Samples,
            report?.Commit, report?.MaxLevel, topology.HasHostedMembers() ? members : null);
    }
}
