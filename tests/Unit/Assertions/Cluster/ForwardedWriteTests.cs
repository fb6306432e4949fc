using Trefoil.Sharding;
using Trefoil.Unit.Gateway.Http;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Node 3 forwards a claim to its owners, nodes 1 and 2, which one script plays.</summary>
public sealed class ForwardedWriteTests
{
    private const string Claim = """{"subject":"s/1","predicate":"p","object":{"Text":"v"},"confidence":1}""";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_owners_refusal_is_passed_on_only_if_no_other_owner_may_have_stored_the_claim(bool firstHangsUp)
    {
        var attempts = 0;
        var refusal = ScriptedApi.Answer("503 Nothing Was Stored\r\nX-Trefoil-Hlc: 0");
        await using var owners = new ScriptedApi(_ => ++attempts == 1 && firstHangsUp ? "" : refusal);
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1, 2]));
        foreach (var owner in cluster.Ranges.Topology.Ranges.Ranges.First().Owners)
        {
            cluster.Ranges.Cluster.Do(
                id => new TopologyCommand.UpdateNode(id, owner.Node, new("127.0.0.1", ApiPort: owners.Port), ""));
        }

        cluster.Show(3);

        var (status, body) = await cluster.AskAsync(3, "/v1/assertions", Claim);

        Assert.Equal((503, 2, firstHangsUp), ((int)status, attempts, body.Contains("owners_unreachable")));
    }
}
