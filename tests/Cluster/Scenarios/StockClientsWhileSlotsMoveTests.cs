using Trefoil.Cluster.Harness;
using Xunit;
using static Trefoil.Cluster.Harness.RedisCliCluster;

namespace Trefoil.Cluster.Scenarios;

/// <summary>
/// Sixty calls through each of the client libraries that people use, pub/sub, transactions, scans and blocking pops among them, again and again while
/// slots move there and back: every answer is the one that a cluster at rest would give.
/// </summary>
[Interop]
public sealed class StockClientsWhileSlotsMoveTests
{
    private static int Slots => Soak.Times(120, 500);
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    /// <summary>The system's python is the one that Debian's python3-redis belongs to.</summary>
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Ioredis_node_redis_and_redis_py_do_not_notice_that_slots_move()
    {
        var scripts = await Tool.NpmScripts.Value;
        await using var cluster = await CreatedOverThreeAsync();
        (await ClusterAsync("add-node", At(cluster, 4), At(cluster, 1))).Ok();
        var moving = MoveThereAndBackAsync(cluster);

        await Task.WhenAll(
            moving,
            SixtyCallsAsync(cluster, moving, "node", Path.Combine(scripts, "sixty_calls_of_ioredis.js")),
            SixtyCallsAsync(cluster, moving, "node", Path.Combine(scripts, "sixty_calls_of_node_redis.js")),
            SixtyCallsAsync(cluster, moving, "/usr/bin/python3", Path.Combine(scripts, "../redis_py_sixty_calls.py")));
    }

    private static async Task MoveThereAndBackAsync(LocalCluster cluster)
    {
        var (first, fourth) = (await cluster.CallAsync(1, "cluster", "myid"), await cluster.CallAsync(4, "cluster", "myid"));
        (await ReshardAsync(cluster, first, fourth, Slots)).Ok();
        (await ReshardAsync(cluster, fourth, first, Slots)).Ok();
    }

    private static async Task SixtyCallsAsync(LocalCluster cluster, Task moving, string interpreter, string script)
    {
        using var client = Tool.Start(interpreter, script, $"{cluster.Resp(1)}");
        var (output, error) = (client.StandardOutput.ReadToEndAsync(), client.StandardError.ReadToEndAsync());
        await Task.WhenAny(moving);
        client.StandardInput.Close();

        using var deadline = new CancellationTokenSource(Deadline);
        try
        {
            await client.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            client.Kill();
            Assert.Fail($"{script} does not end: {await output}{await error}");
        }

        TestContext.Current.TestOutputHelper?.WriteLine(await error);
        Assert.True(await output == "60 calls answered as expected\n", $"{script}: {await output}{await error}");
    }
}
