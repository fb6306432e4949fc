using System.Net.Sockets;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Failover.Load;
using Xunit;

namespace Trefoil.Cluster.Failover;

public sealed class LoadStartTests
{
    [Fact]
    public async Task A_load_finds_every_shard_when_the_first_slot_map_request_times_out()
    {
        await using var cluster = await TrefoilCluster.UpAsync("quorum", nodes: 1, replicas: 0);
        var askedAgain = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var sockets = 0;
        await cluster.PauseAsync(1);

        var starting = Task.Run(() => new FailoverLoad(cluster.Addresses, new LoadOptions(), MakeSocket));
        await Task.WhenAny(starting, askedAgain.Task);
        await cluster.ResumeAsync(1);

        using var load = await starting;
        await load.WritesAsync(1, TimeSpan.FromSeconds(30));
        Assert.Single(load.Shards);

        Socket MakeSocket()
        {
            if (Interlocked.Increment(ref sockets) == 2)
            {
                askedAgain.SetResult();
            }

            return FailoverLoad.Tcp();
        }
    }
}
