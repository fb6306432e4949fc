using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Static;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.Sharding.Routing;

public sealed class ShardStatesTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData("OFFLINE:5  ReadOnly:7,0-3,2", "readonly:0-3,7 offline:5")]
    [InlineData("offline:0-9 active:1-9", "offline:0")]
    [InlineData("offline:0-65535", "offline:0-65535")]
    [InlineData("offline:0-65535,0-65535", null)]
    [InlineData("offline:65536", null)]
    [InlineData("offline:3-1", null)]
    [InlineData("offline:", null)]
    [InlineData("rebalancing:1", null)]
    public void The_text_has_one_normal_form(string text, string? normal) => Assert.Equal(normal, ShardStates.Parse(text)?.ToString());

    [Fact]
    public void Changes_that_were_made_from_the_same_states_all_count()
    {
        var cluster = Cluster.Of(2);
        void Set(string key, string value) => cluster.Do(id => new TopologyCommand.SetSetting(id, key, value));
        Set(FeatureLevel.Key, "3");
        Set(ShardStates.Key, "offline:0-3");

        Set(ShardStates.Key, "+readonly:5");
        Set(ShardStates.Key, "+active:1-2");
        Assert.Equal("readonly:5 offline:0,3", cluster.Topology.SettingOf(ShardStates.Key));

        Set(ShardStates.Key, "+active:0-5");
        Assert.Null(cluster.Topology.SettingOf(ShardStates.Key));
    }

    [Theory]
    [InlineData("offline_shards = [16]\n", "", "line 1, column 19: shard 16 is out of range")]
    [InlineData("offline_shards = [1]\nread_only_shards = [1]\n", "", "line 1, column 19: shard 1 is in read_only_shards too")]
    [InlineData("offline_shards = \"1\"\n", "", "must be an array of integers")]
    [InlineData("", "\noffline_shards = [1]", "move it above the first [[nodes]]")]
    public void Bad_states_in_a_file_are_refused(string before, string after, string error) => Assert.Contains(
        error, Assert.Single(Assert.IsType<ClusterFileResult.Failed>(Read(before, after)).Errors), StringComparison.Ordinal);

    [Fact]
    public void A_running_node_takes_states_from_its_file_and_keeps_them_while_the_file_is_bad()
    {
        var (file, before) = (((ClusterFileResult.Loaded)Read("")).File, "");
        var source = new StaticClusterSource(file.Self.Record.Id, file.Topology) { File = file };
        var watched = new WatchedClusterFile(source, () => Read(before), NullLogger.Instance);
        ShardState After(string text)
        {
            before = text;
            watched.Reload();
            return watched.Router.Shards[3].State;
        }

        Assert.Equal(ShardState.Offline, After("offline_shards = [3]\n"));
        Assert.Equal(ShardState.Offline, After("offline_shards = [\n"));
        Assert.Equal(ShardState.Offline, After("sharding_strategy = \"bymeasurement\"\n"));
        Assert.Equal(ShardState.Active, After("sharding_strategy = \"BYSERIES\"\n"));
    }

    [Fact]
    public void No_part_of_a_half_written_file_opens_a_shard()
    {
        var text = "offline_shards = [3, 12]\n" + ClusterFileTests.Sample;
        var (file, length) = (((ClusterFileResult.Loaded)ClusterFile.Read(text, "c")).File, 0);
        var source = new StaticClusterSource(file.Self.Record.Id, file.Topology) { File = file };
        var watched = new WatchedClusterFile(source, () => ClusterFile.Read(text[..length], "c"), NullLogger.Instance);

        for (; length <= text.Length; length++)
        {
            watched.Reload();
            Assert.Equal("offline:3,12", $"{source.File!.States}");
        }
    }

    [Fact]
    public void A_file_is_not_read_again_while_a_read_of_it_hangs()
    {
        var (file, reads) = (((ClusterFileResult.Loaded)Read("")).File, 0);
        var source = new StaticClusterSource(file.Self.Record.Id, file.Topology) { File = file };
        WatchedClusterFile? watched = null;
        watched = new WatchedClusterFile(source, Load, NullLogger.Instance);

        watched.Reload();
        Assert.Equal(1, reads);
        watched.Reload();
        Assert.Equal(2, reads);

        ClusterFileResult Load()
        {
            if (reads++ == 0)
            {
                watched!.Reload();
            }

            return Read("");
        }
    }

    [Theory]
    [InlineData(1, "offline:0", "there are no shards yet")]
    [InlineData(2, "offline:0", "there are no shards yet")]
    [InlineData(2, "closed:0", "such as 'readonly:0-3,7 offline:5'")]
    public void States_that_nodes_would_ignore_are_refused(int nodes, string states, string error)
    {
        var cluster = new ScriptedCluster(nodes).Upgraded();
        using var session = new RespSession(cluster);

        Assert.Contains(error, session.Call("CONFIG", "SET", "timeseries-shard-states", states), StringComparison.Ordinal);
        Assert.Null(cluster.Topology.SettingOf(ShardStates.Key));
    }

    [Theory]
    [InlineData(0, 29, false)]
    [InlineData(0, 30, true)]
    [InlineData(40, 189, false)]
    [InlineData(-121, -1, true)]
    public void A_deletion_is_refused_only_if_it_can_reach_a_closed_shard(long from, long to, bool isRefused)
    {
        var file = (ClusterFileResult.Loaded)Read("read_only_shards = [3]\nsharding_strategy = { bytime = { duration_nanos = 10 } }\n");

        var refusal = ClosedShards.Refusal(ShardRouter.Of(file.File), new StoreChange.Delete("d", SeriesSelector.All, from, to));

        Assert.Equal(isRefused, refusal is not null);
    }

    private static ClusterFileResult Read(string before, string after = "") => ClusterFile.Read(before + ClusterFileTests.Sample + after, "c");
}
