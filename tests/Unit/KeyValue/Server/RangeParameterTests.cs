using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.KeyValue.Server;

/// <summary>CONFIG parameters that say who keeps assertions and time series.</summary>
public sealed class RangeParameterTests
{
    [Theory]
    [InlineData("timeseries-shards", "8", "9", "16")]
    [InlineData("timeseries-strategy", "ByTime:1d", "ByTime:2h", "BySeries")]
    public async Task Where_points_lie_is_chosen_once(string name, string chosen, string other, string usual)
    {
        var cluster = new ScriptedCluster();
        using var session = new RespSession(cluster);
        Assert.Contains(usual, session.Call("CONFIG", "GET", name), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", session.Call("CONFIG", "SET", name, other));
        Assert.Contains(other, session.Call("CONFIG", "GET", name), StringComparison.Ordinal);

        await cluster.ProposeAsync(id => new TopologyCommand.KeepRanges(id, RangeKind.TimeSeries, cluster.Self, true), TestContext.Current.CancellationToken);
        await cluster.ProposeAsync(
            id => new TopologyCommand.DefineTimeSeries(id, new ShardingStrategy.ByTime(86_400_000_000_000), [.. Enumerable.Repeat(new[] { cluster.Self }, 8)]),
            TestContext.Current.CancellationToken);

        Assert.Contains("this cluster has its 8 shards already", session.Call("CONFIG", "SET", name, other), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", session.Call("CONFIG", "SET", name, chosen));
        Assert.Contains(chosen, session.Call("CONFIG", "GET", name), StringComparison.Ordinal);
        Assert.Equal("+OK\r\n", session.Call("CONFIG", "SET", "timeseries-replicas", "2"));
    }
}
