using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Libraries;

/// <summary>BullMQ on three nodes of <c>trefoil start</c>, at their defaults.</summary>
[Interop]
[Trait(Soak.Trait, Soak.Only)]
[Collection(FaultLane.Name)]
public sealed class JobFailoverTests(ITestOutputHelper output)
{
    [Fact]
    public async Task None_of_ten_thousand_accepted_jobs_is_lost_through_five_kills_of_the_primary()
    {
        using var nodes = new SeededNodes("start", 3, seeds: 3, "--assertions", "false", "--timeseries", "false");
        await SeededNodes.StartAsync(nodes.All);
        var primary = (await nodes.ShardsAsync(1))[0][0];
        var script = Path.Combine(await Tool.NpmScripts.Value, "bullmq_failover.js");
        using var jobs = Tool.Start("node", [script, "10000", .. nodes.All.Select(node => $"{node.Port}")]);
        try
        {
            var summary = jobs.StandardError.ReadToEndAsync(TestContext.Current.CancellationToken);
            var said = new List<string>();
            while (await jobs.StandardOutput.ReadLineAsync(TestContext.Current.CancellationToken).AsTask()
                .WaitAsync(TimeSpan.FromMinutes(5), TestContext.Current.CancellationToken) is { } line)
            {
                said.Add(line);
                if (line == "kill")
                {
                    primary = await ReplaceAsync(nodes, primary);
                    await jobs.StandardInput.WriteLineAsync("whole");
                }
            }

            output.WriteLine(await summary);
            Assert.Equal([.. Enumerable.Repeat("kill", 5), "ok"], said);
        }
        finally
        {
            jobs.Kill();
        }
    }

    /// <summary>
    /// Sends SIGKILL, waits for a successor, and starts the node again. Returns the primary of the whole shard.
    /// </summary>
    private static async Task<SeededNode> ReplaceAsync(SeededNodes nodes, SeededNode primary)
    {
        primary.Dispose();
        await Eventually.Equals("a write", "OK",
            () => nodes.All.First(node => node.IsRunning).RedisAsync("SET", "probe", "1"),
            SeededNodes.Deadline);
        await SeededNodes.StartAsync(primary);
        return (await nodes.ShardsAsync(1))[0][0];
    }
}
