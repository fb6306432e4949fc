using Trefoil.Admin.Checks;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Node.Context;
using Trefoil.Node.Overview;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Cli.Cluster;
using Xunit;
using StaticClusterSource = Trefoil.KeyValue.Cluster.StaticClusterSource;

namespace Trefoil.Unit.Node.Overview;

/// <summary>The cluster's role in the check, the verdict and the timeline.</summary>
public sealed class RoleTests
{
    private static readonly ClusterRole Standby = new(RoleKind.Standby, 2, new ClusterId(1, 2));

    private readonly Scene _scene = new(3);

    [Theory]
    [InlineData(RoleKind.Active, 0, "", "safe")]
    [InlineData(RoleKind.Standby, 60_000, "", "safe")]
    [InlineData(RoleKind.Standby, 60_001, "standby-behind", "degraded")]
    [InlineData(RoleKind.Copying, 0, "standby-copying", "unavailable")]
    [InlineData(RoleKind.Sealed, 0, "cluster-sealed", "degraded")]
    internal void Each_role_has_its_finding_and_verdict(RoleKind kind, long lagMs, string code, string level)
    {
        var view = Reporting(_scene.View(), kind, lagMs);

        Assert.Equal(code, string.Join(' ', RoleChecks.Of(view).Select(finding => finding.Code)));
        Assert.StartsWith(level, _scene.Judge(view), StringComparison.Ordinal);
        Assert.DoesNotContain(RoleChecks.Of(view), CopyChecks.MeansMissingCopy);
    }

    [Theory]
    [InlineData(RoleKind.Active, 9000)]
    [InlineData(RoleKind.Standby, 5000)]
    [InlineData(RoleKind.Copying, 5000)]
    internal void A_standby_expires_points_only_up_to_the_time_that_it_has_applied(RoleKind kind, long expectedMs)
    {
        var role = Standby with { Kind = kind, Applied = new(7000, 7000, 5000, 7000) };
        var topology = Topology.Empty with { Settings = [new(ClusterRole.Key, role.Encode(1))] };

        var node = new NodeRole(new StaticClusterSource(NodeId.None, topology), topology);

        Assert.Equal(expectedMs, node.RetentionMs(9000));
    }

    [Fact]
    public void A_healthy_standby_is_well_and_shows_its_lag()
    {
        var view = Reporting(Pictures.Whole(), RoleKind.Standby, 2500);

        Assert.Equal(
            "role: standby, 2 s behind its source\n6 nodes, 16384 of 16384 slots owned: all is well.\n",
            ClusterText.Check(view, Check.Of(view)));
        Assert.Contains("\nrole: standby, 2 s behind", ClusterText.Status(view, []), StringComparison.Ordinal);
        Assert.Matches("\"role\": ?\"standby\",\\s*\"lag_seconds\": ?2.5,", ClusterJson.Check(view, []));
    }

    [Fact]
    public void The_followers_problem_cannot_control_a_terminal()
    {
        var view = _scene.View() with { Topology = With(Standby with { Problem = "a\u001b[2J\nb." }) };

        Assert.Equal("The follower has stopped: a?[2J?b.", Assert.Single(RoleChecks.Of(view)).Text);
    }

    [Theory]
    [InlineData("47", false)]
    [InlineData("46", true)]
    public void A_standbys_nodes_may_differ_by_the_versions_of_its_progress(string version, bool lags)
    {
        var view = Pictures.Whole((node, report) => node == 4 ? report.With("topology_version", version) : report);

        var findings = Check.Of(Reporting(view, RoleKind.Standby, 1000));

        Assert.Equal(lags, findings.Any(finding => finding.Kind == FindingKind.TopologyLags));
    }

    [Fact]
    public void The_lag_is_that_of_the_slowest_model_and_never_negative()
    {
        var role = Standby with { Applied = new(9000, 0, 7000, 8000) };

        Assert.Equal((3000, 0), (RoleReport.LagMs(role, 10_000), RoleReport.LagMs(role, 5000)));
        Assert.Null(RoleReport.LagMs(role, role.Applied.ClaimsMs, 10_000));
        Assert.Null(RoleReport.LagMs(role with { Kind = RoleKind.Active }, 10_000));
    }

    [Fact]
    public void Changes_of_the_role_and_of_the_follower_are_events_and_progress_is_not()
    {
        var timeline = new Timeline(_scene.At(0));

        Assert.Matches("^The cluster is now copying", News(Standby with { Kind = RoleKind.Copying }));
        Assert.Equal(
            $"The cluster is now a standby of the cluster {Standby.Peer}, and takes no writes.", News(Standby));
        Assert.Equal("", News(Standby with { Segment = 1, Applied = new(1, 1, 1, 1) }));
        Assert.Equal("The follower has stopped: a?gap.", News(Standby with { Problem = "a\ngap" }));
        Assert.Equal("", News(Standby with { Problem = "a\ngap" }));
        Assert.Equal("The follower has resumed.", News(Standby));
        Assert.Equal("The cluster is now active, and takes writes.", News(Standby with { Kind = RoleKind.Active }));
        Assert.Matches("^The cluster is now sealed", News(Standby with { Kind = RoleKind.Sealed }));

        string News(ClusterRole role)
        {
            var known = timeline.Events.Count;
            timeline.Observe(_scene.At(1000) with { Topology = With(role) });
            return string.Join('\n', timeline.Events.SkipLast(known).Select(news => news.Text));
        }
    }

    private static ClusterView Reporting(ClusterView view, RoleKind kind, long lagMs)
    {
        var report = view.Best.With(RoleReport.RoleField, RoleReport.NameOf(kind));
        return view with { Best = kind == RoleKind.Standby ? report.With(RoleReport.LagField, $"{lagMs}") : report };
    }

    private Topology With(ClusterRole role) => _scene.Topology with
    {
        Settings =
        [
            .. _scene.Topology.Settings.Append(new(ClusterRole.Key, role.Encode(0)))
                .OrderBy(setting => setting.Key, StringComparer.Ordinal),
        ],
    };
}
