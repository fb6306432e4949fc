using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Trefoil.Cli.Local;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary><c>trefoil demo</c>: what somebody new runs first.</summary>
[Collection(FaultLane.Name)]
public sealed class DemoTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task The_self_test_of_the_demo_passes()
    {
        var demo = (await Tool.TrefoilAsync("demo", "--check")).Ok();

        Assert.DoesNotContain("FAIL", demo.Output, StringComparison.Ordinal);
        Assert.Equal(12, demo.Output.Split('\n').Count(l => l.StartsWith("ok ", StringComparison.Ordinal)));
        Assert.Contains("ok    every survivor has everything that was acknowledged", demo.Output, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task The_self_test_passes_with_a_shard_on_every_node()
    {
        var demo = (await Tool.TrefoilAsync("demo", "--check", "--shards", "auto")).Ok();

        Assert.Equal(12, demo.Output.Split('\n').Count(line => line.StartsWith("ok ", StringComparison.Ordinal)));
        Assert.Contains("ok    every node is the primary of a shard", demo.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_demo_takes_the_default_ports_only_if_they_are_free()
    {
        // Where something else has a default port, as a developer's Redis may, only the second half can be tested.
        if (FreePorts.FirstTaken(NodePorts.Defaults, 1) is null)
        {
            Assert.Matches(@"127\.0\.0\.1:6379 +18180 +8086 ", (await Tool.TrefoilAsync("demo", "--check", "--nodes", "1")).Ok().Output);
        }

        using var occupant = new Socket(SocketType.Stream, ProtocolType.Tcp);
        if (FreePorts.FirstTaken(NodePorts.Defaults, 1) is null)
        {
            occupant.Bind(new IPEndPoint(IPAddress.Loopback, 8086));
            occupant.Listen();
        }

        var demo = (await Tool.TrefoilAsync("demo", "--check", "--nodes", "1")).Ok();

        Assert.Contains("since a default port is in use", demo.Output, StringComparison.Ordinal);
        Assert.Contains("skip  kill -9", demo.Output, StringComparison.Ordinal);
    }

    [Theory]
    [Trait(Soak.Trait, Soak.Only)]
    [InlineData("-INT", 0)]
    [InlineData("-KILL", 137)]
    public async Task A_demo_that_ends_takes_its_nodes_with_it(string signal, int exitCode)
    {
        // A shell ignores SIGINT in background jobs, and the demo would inherit that.
        using var demo = Tool.Start("env", "--default-signal=INT", Tool.Trefoil, "demo", "--nodes", "2");
        var (directory, pids) = await ReadUntilCompleteAsync(demo);
        Assert.Equal(2, pids.Count);

        await Tool.SignalAsync(demo.Id, signal);

        using var deadline = new CancellationTokenSource(Deadline);
        await demo.WaitForExitAsync(deadline.Token);
        Assert.Equal(exitCode, demo.ExitCode);
        await Eventually.See("the nodes of the demo stop", "no process of theirs",
            () => Task.FromResult(pids.Count(IsNode)), alive => alive == 0, Deadline);
        Assert.Equal(signal == "-KILL", Directory.Exists(directory));
        if (signal == "-KILL")
        {
            Directory.Delete(directory, recursive: true); // what a killed process cannot do itself
        }
    }

    /// <summary>Reads the directory and the table of endpoints, up to the line that says the demo is complete.</summary>
    private static async Task<(string Directory, IReadOnlyList<int> Pids)> ReadUntilCompleteAsync(Process demo)
    {
        using var deadline = new CancellationTokenSource(Deadline);
        var directory = (await demo.StandardOutput.ReadLineAsync(deadline.Token))!.Split(" in ")[1].Split(',')[0];
        var pids = new List<int>();
        while (await demo.StandardOutput.ReadLineAsync(deadline.Token) is { } line && !line.StartsWith("following", StringComparison.Ordinal))
        {
            if (line.Split(' ', StringSplitOptions.RemoveEmptyEntries) is [_, var pid, var resp, ..]
                && resp.StartsWith("127.0.0.1:", StringComparison.Ordinal) && int.TryParse(pid, out var number))
            {
                pids.Add(number);
            }
        }

        return (directory, pids);
    }

    private static bool IsNode(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Contains("trefoil-demo-", StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }
}
