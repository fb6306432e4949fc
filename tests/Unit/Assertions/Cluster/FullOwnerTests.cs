using Trefoil.Storage.Files;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class FullOwnerTests
{
    [Theory]
    [InlineData("/v1/assertions")]
    [InlineData("/v1/assertions:batch")]
    public async Task An_owner_names_its_full_disk_before_it_has_heard_of_any_other(string route)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(3, [1, 2, 3]));
        var room = new DiskRoom();
        room.Measure(free: 120, reserve: 100);
        cluster.ServiceOf(1).Pump.Room = new(room);

        var (_, body) = await cluster.AskAsync(1, route, """{"subject":"s","predicate":"p","object":{"Text":"v"},"confidence":1}""");

        Assert.Contains("\"code\":\"disk_full\"", body);
    }
}
