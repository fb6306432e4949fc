using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Unit.Cli.Cluster;
using Trefoil.Unit.ControlPlane;
using Xunit;
using static Trefoil.Unit.Compatibility.EmbeddedNodes;

namespace Trefoil.Unit.Compatibility;

public sealed class FeatureLevelTests : IDisposable
{
    private const string OldPeer = "*2\r\n$2\r\nid\r\n$1\r\na\r\n";
    private const string NewPeer = "*2\r\n$13\r\nfeature-level\r\n$1\r\n6\r\n";
    private readonly EmbeddedNodes _nodes = new();

    public void Dispose() => _nodes.Dispose();

    [Theory]
    [InlineData("manual")]
    [InlineData("auto")]
    public async Task A_new_cluster_starts_at_the_newest_level_and_the_node_advertises_it(string placement)
    {
        var config = _nodes.Config("a") with { Placement = placement };
        await using var host = await _nodes.StartAsync(config);

        Assert.Contains("cluster_feature_level:6", (await SendAsync(config, "INFO cluster", isLocal: true)).Text);
        Assert.Contains(new("feature-level", "6"), host.Cluster.Describe().Fields);
    }

    [Fact]
    public async Task Only_an_operator_raises_the_level_above_the_oldest()
    {
        var config = _nodes.Config("a");
        await (await _nodes.StartAsync(config with { FeatureLevel = 5 })).DisposeAsync();
        await using var host = await _nodes.StartAsync(config);

        Assert.True((await SendAsync(config, "CONFIG SET feature-level 7")).IsError);
        Assert.Equal(5, FeatureLevel.Of(host.Cluster.Topology));
        Assert.Equal("OK", (await SendAsync(config, "CONFIG SET feature-level 6")).Text);
        Assert.Contains("cannot be lowered", (await SendAsync(config, "CONFIG SET feature-level 5")).Text);
    }

    [Theory]
    [InlineData(4)]
    [InlineData(7)]
    public async Task A_founding_level_that_cannot_work_is_refused(int level) =>
        Assert.Contains("from 5 to 6", await _nodes.RefusalAsync(_nodes.Config("a") with { FeatureLevel = level }));

    [Theory]
    [InlineData(1)]
    [InlineData(4)]
    public void An_older_cluster_is_raised_and_then_refuses_an_older_node(int level)
    {
        var bench = ControlBench.Of(2, new ControlConfig { FoundingLevel = level });
        var (id, cluster) = (ControlBench.IdOf(5), bench[1].Core.Identity.Cluster);
        var record = new NodeRecord { Id = id, ShardId = id, Endpoints = new NodeEndpoints("10.0.0.6") };
        var join = new TopologyCommand.AddNode(new RequestId(id, 1), record, []);

        bench.Deliver(1, 5, ClusterId.None, new ControlMessage.Offer(
            join.Request, "test", cluster, TopologyCommandCodec.Encode(join)));
        bench.Run(TimeSpan.FromSeconds(1));

        Assert.Equal((5, 2), (FeatureLevel.Of(bench[0].Core.Topology), bench[0].Core.Topology.Nodes.Count));
        Assert.Contains(bench[1].Sent.OfType<ControlMessage.Declined>(), declined =>
            declined.Reason.Contains("level 5, but the joining node supports only level 1", StringComparison.Ordinal));
    }

    [Fact]
    public void A_node_does_not_start_on_a_level_above_its_own()
    {
        var core = new ControlBench().Start().Core;
        var machine = TopologyMachine.From(core.Topology);
        machine.Apply(core.Topology.Version + 1, new TopologyCommand.SetSetting(default, FeatureLevel.Key, "7"));

        var stop = Assert.Throws<UnknownFormat>(
            () => ControlRecovery.TopologyOf(new ControlRestore(core.Identity, null, machine.Snapshot())));

        Assert.Contains("feature level 7", stop.Message);
    }

    [Fact]
    public async Task Upgrade_changes_nothing_while_a_member_is_older()
    {
        await using var cluster = ModelCluster.Formed("0-16383", ">1");
        var asked = 0;
        cluster.Instead = line => line != "TREFOIL.PEER" ? null : Interlocked.Increment(ref asked) % 2 == 1 ? NewPeer : OldPeer;

        var upgrade = await cluster.RunAsync("upgrade --node @1");

        Assert.Equal(1, upgrade.Code);
        Assert.Contains("supports only feature level 1", upgrade.Error);
        Assert.Empty(cluster.Changes);
    }

    [Fact]
    public async Task Upgrade_raises_the_level_unless_it_is_a_dry_run()
    {
        await using var cluster = ModelCluster.Formed("0-16383", ">1");
        var isRaised = false;
        cluster.Instead = line => line switch
        {
            "TREFOIL.PEER" => NewPeer,
            "CONFIG SET feature-level 6" => Raise(),
            _ when isRaised && line.StartsWith("INFO", StringComparison.Ordinal) => "+cluster_feature_level:6\r\n",
            _ => null,
        };

        var plan = await cluster.RunAsync("upgrade --node @1 --dry-run -o json");
        Assert.Matches(@"""from"": 1,\s+""to"": 6", plan.Output);
        Assert.False(isRaised);
        Assert.Contains("done: the cluster is at feature level 6",
            (await cluster.RunAsync("upgrade --node @1")).Output);
        Assert.Contains("nothing to do", (await cluster.RunAsync("upgrade --node @1")).Output);

        string Raise()
        {
            isRaised = true;
            return "+OK\r\n";
        }
    }
}
