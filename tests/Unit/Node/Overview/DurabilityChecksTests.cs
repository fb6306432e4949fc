using Trefoil.Admin.Checks;
using Trefoil.Sharding;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Node.Overview;

public sealed class DurabilityChecksTests
{
    private readonly Scene _scene = new(3);

    [Fact]
    public void A_possible_loss_is_one_warning_with_its_time()
    {
        Assert.Empty(DurabilityChecks.Of(_scene.View()));

        var found = Assert.Single(DurabilityChecks.Of(_scene.View((PossibleLoss.Key, "1800000000"))));
        Assert.Equal((Severity.Warning, "writes-may-be-lost"), (found.Severity, found.Code));
        Assert.Contains("2027-01-15 08:00:00Z", found.Text, StringComparison.Ordinal);
    }

    [Fact]
    public void An_election_that_waits_for_a_member_names_it_and_the_forced_failover()
    {
        (string, string)[] info =
        [
            ("replication_incomplete", "electing"),
            ("replica_set", string.Join(',', _scene.Voters.Select(NodeRecord.RespIdOf))),
        ];
        Assert.Empty(DurabilityChecks.Of(_scene.View(info)));

        _scene.Absent[Member(3)] = "dead";
        var found = Assert.Single(DurabilityChecks.Of(_scene.View(info)));
        Assert.Equal((Severity.Error, "election-waits"), (found.Severity, found.Code));
        Assert.Contains("until 127.0.0.1:7003 returns", found.Text, StringComparison.Ordinal);
        Assert.Contains("--force", found.Remedy, StringComparison.Ordinal);
    }
}
