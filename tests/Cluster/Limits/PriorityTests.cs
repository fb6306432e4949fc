using System.Globalization;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Limits;

/// <summary>The nice values that the kernel has for the threads of real nodes.</summary>
[Interop]
public sealed class PriorityTests
{
    private const int Critical = 0, Request = 5, Background = 8;

    private static readonly Dictionary<string, int> Expected = new()
    {
        ["resp"] = Critical,
        ["kv-log"] = Critical,
        ["replica"] = Critical,
        ["control"] = Critical,
        ["swim"] = Critical,
        ["peer-read"] = Critical,
        ["query"] = Request,
        ["time-series"] = Request,
        ["assertions"] = Request,
        ["rocksdb:high"] = Request,
        ["background"] = Background,
        ["reclaim"] = Background,
        ["scrub"] = Background,
        ["rocksdb:low"] = Background,
    };

    [Fact]
    public async Task Keys_and_heartbeats_come_before_requests_and_those_before_background_work()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "Threads have nice values only on Linux.");
        using var nodes = new SeededNodes("start", 3, seeds: 3);
        var node = nodes[0];
        node.Variables["DOTNET_PROCESSOR_COUNT"] = "6";
        await SeededNodes.StartAsync(nodes.All);
        await nodes.ShardsAsync(1);
        var threads = ThreadsOf(node.Pid);
        await Eventually.Equals("the missing threads", "", async () =>
        {
            await ServeRequestsAsync(node);
            threads = ThreadsOf(node.Pid);
            return string.Join(' ', Expected.Keys.Where(name => !threads.Contains(name)));
        }, SeededNodes.Deadline);

        var processNice = NiceIn(File.ReadAllText($"/proc/{node.Pid}/stat"));
        int NiceOf(int priority) => Math.Min(processNice + priority, 19);
        Assert.All(Expected, each => Assert.Equal([NiceOf(each.Value)], threads[each.Key].Distinct()));
        Assert.Contains(threads[".NET TP Worker"], nice => nice >= NiceOf(Request));
        Assert.Equal(3, threads["rocksdb:low"].Count());
    }

    private static async Task ServeRequestsAsync(SeededNode node)
    {
        await node.InfluxAsync("CREATE DATABASE d");
        await node.InfluxAsync("INSERT m v=1");
        await node.InfluxAsync("SELECT count(v) FROM m");
        var erased = $"a{TimeProvider.System.GetTimestamp()}"; // Only a deletion starts the thread "reclaim".
        await node.ClaimAsync(erased);
        await SeededNode.StatusAsync($"{node.Api}/v1/admin/erase?subject={erased}", "-X", "POST");
        await SeededNode.StatusAsync($"{node.Api}/v1/backup/points/map", "-X", "POST");
    }

    private static ILookup<string, int> ThreadsOf(int pid) => Directory.GetDirectories($"/proc/{pid}/task")
        .Select(StatOf).OfType<string>()
        .ToLookup(stat => stat[(stat.IndexOf('(') + 1)..stat.LastIndexOf(')')], NiceIn);

    /// <summary>Null if the thread has just ended.</summary>
    private static string? StatOf(string thread)
    {
        try
        {
            return File.ReadAllText($"{thread}/stat");
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static int NiceIn(string stat) =>
        int.Parse(stat[(stat.LastIndexOf(')') + 2)..].Split(' ')[16], CultureInfo.InvariantCulture);
}
