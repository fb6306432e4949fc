using System.Text;
using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Sharding.Copies;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Resp;
using Xunit;
using static Trefoil.Unit.Cli.Cluster.Pictures;

namespace Trefoil.Unit.Cli.Cluster;

public sealed class CheckTests
{
    [Fact]
    public void Spares_of_a_managed_cluster_are_neither_uneven_nor_behind()
    {
        string[] lines = [Line(1, "master", null, "0-16383"), Line(2, "slave", 1), Line(3, "slave", 1), Line(4, "master", null)];
        NodeReport Manual(int node, NodeReport report) => report.With("replica_set", $"{Id(1)},{Id(2)}").With("cluster_zone", "");

        var manual = Check.Of(Of(lines, Manual));
        var managed = Check.Of(Of(lines, (node, report) =>
            Manual(node, report).With("cluster_placement", "auto").With("cluster_standbys", Id(3))));

        Assert.Equal(["replica-behind", "uneven"], manual.Select(finding => finding.Code));
        Assert.Empty(managed);
    }

    [Fact]
    public void A_whole_cluster_has_nothing_to_find() => Assert.Empty(Check.Of(Whole()));

    [Fact]
    public void A_missing_copy_is_a_warning_with_its_progress_or_its_obstacle()
    {
        CopyProgress copy = new(CopyProgress.Points, "copying", 1 << 20, 3 << 20, 512 << 10, null);
        var view = Saying(
            Whole(), (4, CopyField.Name, CopyField.Write([copy])),
            (5, CopyField.Name, CopyField.Write([copy with { BytesPerSecond = 0, Obstacle = "the disk\tis full" }])));
        var findings = Check.Of(view);

        const string Lacks = "lacks a copy of the points: copying, 1.0 MiB of about 3.0 MiB";
        Finds("copy-incomplete", Severity.Warning, $"10.0.0.4:6379 {Lacks} at 512.0 KiB/s, 4 s left.", view);
        Finds("copy-stuck", Severity.Warning, $"10.0.0.5:6379 {Lacks}; stuck: the disk is full.", view);
        Assert.All(findings, finding => Assert.True(CopyChecks.MeansMissingCopy(finding)));
        Assert.DoesNotContain("all is well", ClusterText.Check(view, findings));
        Assert.Contains("4 s left", ClusterText.Status(view, findings));
        Assert.Contains("\"remaining_seconds\": 4", ClusterJson.Status(view, findings));
    }

    [Theory]
    [InlineData("from a later release")]
    [InlineData("keys\tcopying\t-1\t9223372036854775807\t1\t")]
    public void A_report_that_makes_no_sense_still_shows_that_a_copy_is_missing(string report) =>
        Assert.Equal("copy-incomplete", Assert.Single(Check.Of(Saying(Whole(), (4, CopyField.Name, report)))).Code);

    [Fact]
    public void A_hung_disk_is_named_and_the_old_topology_of_its_node_is_not()
    {
        var view = Saying(
            Whole((node, report) => node == 4 ? report.With("topology_version", "56") : report),
            (4, MemberView.StallField, "the disk hangs"));

        Finds("disk-stalled", Severity.Error, "10.0.0.4:6379: the disk hangs.", view);
        Assert.Single(Check.Of(view));
        Assert.False(Check.IsUnsettled(view));
    }

    [Fact]
    public void A_broken_link_is_named_once_with_both_ends_unless_one_of_them_is_down()
    {
        const string Field = MemberView.CutOffField;
        string[] lines = [Line(1, "master", null, "0-16383"), Line(2, "slave", 1), Line(3, "slave,fail?", 1)];
        var view = Of(lines, (node, report) => node == 3 ? null : report);

        Finds(
            "link-down", Severity.Error, "10.0.0.2:6379 cannot reach 10.0.0.1:6379.", Saying(view, (2, Field, Id(1))));
        Finds(
            "link-down", Severity.Error, "10.0.0.1:6379 and 10.0.0.2:6379 cannot reach each other.",
            Saying(view, (1, Field, $"{Id(2)},{Id(3)}"), (2, Field, Id(1))));
    }

    [Fact]
    public void Static_nodes_with_different_shard_states_are_an_error()
    {
        string[] lines = [Line(1, "master", null, "0-16383"), Line(2, "slave", 1)];
        var view = Of(lines, (node, report) => new NodeReport(
            report.Asked, 0, report.Nodes, report.Cluster,
            new Dictionary<string, string> { ["timeseries_shard_states"] = node == 2 ? "readonly:1-2" : "" }, []));

        Finds(
            "shard-states-differ", Severity.Error,
            "Nodes have different shard states: 10.0.0.1:6379 (all active); 10.0.0.2:6379 (readonly:1-2).", view);
        Finds("shards-read-only", Severity.Warning, "Time-series shards 1-2 are ReadOnly: writes there are refused.", view);
    }

    [Fact]
    public void Slots_without_owner_are_an_error_that_names_them() =>
        Finds("slots-uncovered", Severity.Error, "11 slots have no owner: 0-9 16383.", Of([Line(1, "master", null, "10-16382")]));

    [Fact]
    public void A_node_that_is_given_up_is_an_error_and_a_suspected_one_a_warning()
    {
        string[] lines = [Line(1, "master", null, "0-16383"), Line(2, "slave,fail", 1), Line(3, "slave,fail?", 1)];
        var view = Of(lines, (n, report) => n == 2 ? null : report);

        Finds("node-failed", Severity.Error, "10.0.0.2:6379 (replica, bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb) is marked as failed: 10.0.0.2:6379 cannot be reached: Connection refused.", view);
        Finds("node-suspected", Severity.Warning, "10.0.0.3:6379 (replica, cccccccccccccccccccccccccccccccccccccccc) is suspected: other nodes have not heard from it recently.", view);
    }

    [Fact]
    public void A_failed_member_whose_address_another_one_has_is_to_be_replaced_even_if_nothing_answered_there()
    {
        var successor = Line(3, "master", null).Replace($"{Address(3)}", $"{Address(2)}", StringComparison.Ordinal);
        string[] lines = [Line(1, "master", null, "0-16383"), Line(2, "slave,fail", 1), successor];

        var findings = Check.Of(Of(lines, (node, report) => node == 2 ? null : report));

        var failed = Assert.Single(findings, finding => finding.Code == "node-failed");
        Assert.Contains("`trefoil cluster replace 10.0.0.2:6379`", failed.Remedy, StringComparison.Ordinal);
    }

    [Fact]
    public void A_node_that_only_we_cannot_reach_is_an_error() =>
        Finds("node-silent", Severity.Error, "10.0.0.6:6379 (replica, ffffffffffffffffffffffffffffffffffffffff) is unreachable from here: 10.0.0.6:6379 cannot be reached: Connection refused.",
            Whole((n, report) => n == 6 ? null : report));

    [Fact]
    public void Nodes_that_show_another_map_are_an_error_and_those_that_only_lag_a_warning()
    {
        var old = Of([Line(1, "master", null, "0-16383"), Line(2, "master", null)]).Best;
        var view = Whole((n, report) => n == 3 ? report.With("topology_version", "55") with { Nodes = [.. old.Nodes.Select(line => line with { Flags = ["master"] }), report.Self] }
            : n == 4 ? report.With("topology_version", "56") : report);

        Finds("map-differs", Severity.Error, "10.0.0.3:6379 has a different slot map (topology version 55) than 10.0.0.1:6379 (57).", view);
        Finds("topology-lags", Severity.Warning, "10.0.0.4:6379 shows topology version 56, 10.0.0.1:6379 shows 57.", view);
        Assert.True(Check.IsUnsettled(view));
    }

    [Fact]
    public void Slots_that_are_half_moved_key_by_key_are_a_warning() =>
        Finds("slots-open", Severity.Warning, "10.0.0.1:6379 has 2 slots marked as migrating or importing: 7-8.", Of(
            [Line(1, "master", null, $"0-16383 [7->-{Id(2)}] [8->-{Id(2)}]"), Line(2, "master", null)]));

    [Fact]
    public void A_migration_that_runs_is_a_note_and_one_that_failed_a_warning()
    {
        var view = Whole((n, report) => report with { Migrations = [Moving("x", "0-99", 1, 2, "running"), Moving("y", "200", 1, 3, "failed", "OOM at the target")] });

        Finds("migration-runs", Severity.Note, "The migration of 100 slots (0-99) from 10.0.0.1:6379 to 10.0.0.2:6379 is running (copying, 7 copied, attempt 2).", view);
        Finds("migration-failed", Severity.Warning, "The migration of 1 slot (200) from 10.0.0.1:6379 to 10.0.0.3:6379 failed: OOM at the target.", view);
    }

    [Fact]
    public void A_migration_that_failed_is_no_news_once_its_slots_have_moved_or_its_target_took_others_or_left()
    {
        var failed = Moving("y", "200", 1, 3, "failed", "OOM");
        foreach (var later in new[] { Moving("z", "200", 1, 2, "success", created: 2), Moving("z", "300", 2, 3, "success", created: 2), Moving("z", "300", 2, 3, "running", created: 2) })
        {
            Assert.DoesNotContain(Check.Of(Whole((_, report) => report with { Migrations = [failed, later] })), finding => finding.Code == "migration-failed");
        }

        Assert.Empty(Check.Of(Whole((_, report) => report with { Migrations = [failed with { Target = Id(9) }] })));
        Assert.Single(Check.Of(Whole((_, report) => report with { Migrations = [failed, Moving("z", "300", 1, 2, "success", created: 2)] })), finding => finding.Code == "migration-failed");
        Assert.Single(Check.Of(Whole((_, report) => report with { Migrations = [failed with { Created = 3 }, Moving("z", "200", 1, 3, "success", created: 2)] })), finding => finding.Code == "migration-failed");
    }

    [Fact]
    public void A_primary_without_replica_is_a_warning() =>
        Finds("no-replica", Severity.Warning, "1 primary has no replica: 10.0.0.1:6379.", Of([Line(1, "master", null, "0-16383")]));

    [Fact]
    public void A_static_cluster_is_not_advised_to_add_a_replica() => Assert.EndsWith(
        "A static cluster does not replicate keys.",
        Check.Of(Of([Line(1, "master", null, "0-16383")], (_, report) => report.With("raft_voters", "")))
            .Single(finding => finding.Code == "no-replica").Remedy);

    [Fact]
    public void A_replica_that_cannot_take_over_is_a_warning() =>
        Finds("replica-behind", Severity.Warning, "10.0.0.4:6379 has not caught up with 10.0.0.1:6379: it cannot take over yet.",
            Whole((n, report) => n == 1 ? report.With("replica_set", Id(1)) : report));

    [Fact]
    public void Two_nodes_of_one_shard_in_one_zone_are_a_warning() =>
        Finds("same-zone", Severity.Warning, "10.0.0.1:6379 and 10.0.0.4:6379 share a shard and are in the same zone, a.", Whole((n, report) => n == 4 ? report.With("cluster_zone", "a") : report));

    [Fact]
    public void Versions_that_lag_are_a_warning() =>
        Finds("version-lags", Severity.Warning, "10.0.0.2:6379, 10.0.0.5:6379 run 0.1.9, others 0.2.0.", Whole((n, report) => n is 2 or 5 ? report.With("trefoil_version", "0.1.9") : report));

    [Fact]
    public void Voters_that_are_away_are_a_warning_and_nobody_leading_an_error()
    {
        Finds("voters-away", Severity.Warning, "1 of 3 voters are unreachable: 10.0.0.3:6379.", Whole((n, report) => n == 3 ? null : report));
        Finds("no-leader", Severity.Error, "There is no Raft leader, so topology changes and failovers are blocked.", Whole((_, report) => report.With("raft_leader", "")));
    }

    [Fact]
    public void Primaries_that_own_very_different_numbers_of_slots_are_a_note() =>
        Finds("uneven", Severity.Note, "The primaries own between 1 and 16383 slots.", Of([Line(1, "master", null, "0"), Line(2, "master", null, "1-16383")]));

    [Fact]
    public void The_worst_comes_first_and_both_forms_are_kept()
    {
        var view = Of(
            [Line(1, "master", null, "0-8000"), Line(2, "master", null, "8001-16000"), Line(3, "slave,fail", 1)],
            (n, report) => n == 3 ? null : report with { Migrations = [Moving("x", "0-99", 1, 2, "running")] });
        var findings = Check.Of(view);

        Golden.Check("Cli", "cluster-check", ClusterText.Check(view, findings));
        Golden.Check("Cli", "cluster-check-json", ClusterJson.Check(view, findings));
    }

    /// <summary>These nodes reply to TREFOIL.PEER with one field each.</summary>
    private static ClusterView Saying(
        ClusterView view, params (int Node, string Field, string Value)[] replies)
    {
        var members = view.Members.Select(member => member.With(replies.Where(reply => Id(reply.Node) == member.Id)
            .Select(reply => RespReply.Parse(Encoding.ASCII.GetBytes($"*2\r\n+{reply.Field}\r\n+{reply.Value}\r\n")))
            .FirstOrDefault()));
        return view with { Members = [.. members] };
    }

    private static void Finds(string code, Severity severity, string text, ClusterView view)
    {
        var findings = Check.Of(view).Where(finding => finding.Code == code).ToList();
        Assert.Equal([(severity, text)], findings.Select(finding => (finding.Severity, finding.Text)));
    }
}
