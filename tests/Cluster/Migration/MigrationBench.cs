using System.Diagnostics;
using System.Globalization;
using Trefoil.Cluster.Failover;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Migration.Load;
using Xunit;

namespace Trefoil.Cluster.Migration;

/// <summary><c>./build.sh bench migration</c>: Valkey and Trefoil each move a thousand slots under load.</summary>
[Interop]
public sealed class MigrationBench
{
    private const int Slots = 1000;
    private const int Clients = 4;
    private const int Probes = 4;

    /// <summary>The JIT compiler's work after the fill would raise the p99 before the migration.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(12);
    private static readonly TimeSpan Watch = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(10);

    private static int Keys => Setting("KEYS", 500_000);

    private static TimeSpan Pause => TimeSpan.FromMilliseconds(Setting("PAUSE_MS", 1));

    [Theory(Explicit = true)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task A_thousand_slots_under_load(int replicas)
    {
        var (nodes, valkey, trefoil) = (3 * (replicas + 1), new List<Round>(), new List<Round>());
        for (var round = 0; round < Setting("ROUNDS", 5); round++)
        {
            valkey.Add(await MeasureAsync(await RedisCluster.UpAsync(nodes, replicas, "valkey-server")));
            trefoil.Add(await MeasureAsync(
                await TrefoilCluster.UpAsync(replicas == 0 ? "asynchronous" : "quorum", nodes, replicas)));
        }

        Row($"{replicas} replicas, medians", "keys/s", "p99 before, ms", "p99 during, ms", "ratio", "ratio by round",
            "longest pause of a slot, ms", "requests during / before");
        foreach (var (name, rounds) in new[] { ("Valkey", valkey), ("Trefoil", trefoil) })
        {
            Row(name, Median(each => each.Rate, "0"), Median(each => each.Before, "0.00"),
                Median(each => each.During, "0.00"), Median(each => each.During / each.Before, "0.0"),
                string.Join(' ', rounds.Select(each => Text(each.During / each.Before, "0.0"))),
                Median(each => each.Pause, "0"), Median(each => each.Served, "0.00"));

            string Median(Func<Round, double> of, string format) =>
                Text(rounds.Select(of).Order().ElementAt(rounds.Count / 2), format);
        }
    }

    /// <summary>The migration lasts until the source has deleted its keys. Any error or lost write fails.</summary>
    private static async Task<Round> MeasureAsync(IFailoverCluster cluster)
    {
        await using var owned = cluster;
        var stock = new Stock(0, Slots, Keys / Slots);
        stock.Fill(cluster, 1);
        using var load = new MovingLoad(cluster, stock, Clients, Probes, Pause);
        await WaitAsync(WarmUp);
        var (before, doneAtFirst) = (Stopwatch.GetTimestamp(), load.Done);
        await WaitAsync(Watch);
        var (began, doneBefore) = (Stopwatch.GetTimestamp(), load.Done);
        Assert.Equal("OK", cluster.Move(1, 2, 0, Slots - 1));
        Assert.Equal("success", (await cluster.EndedAsync(1, Patience))["state"]);
        await cluster.SeeAsync(1, "the cleanup", seen => seen.GetValueOrDefault("clean") != "0", Patience);
        var (ended, doneDuring) = (Stopwatch.GetTimestamp(), load.Done);
        await load.StopAsync();

        load.Verify();
        Assert.Equal(("none", 0), (load.Errors.ToString(), stock.Verify(cluster, cluster.OwnersAt(1)).Count));
        var seconds = Stopwatch.GetElapsedTime(began, ended).TotalSeconds;
        return new(
            stock.Keys / seconds, load.Percentile99(before, began).TotalMilliseconds,
            load.Percentile99(began, ended).TotalMilliseconds, load.LongestPause(began, ended).TotalMilliseconds,
            (doneDuring - doneBefore) / seconds / ((doneBefore - doneAtFirst) / Watch.TotalSeconds));
    }

    private static int Setting(string name, int otherwise) =>
        int.TryParse(Environment.GetEnvironmentVariable($"TREFOIL_BENCH_{name}"), out var value) ? value : otherwise;

    private static async Task WaitAsync(TimeSpan time)
    {
        using var timer = new PeriodicTimer(time);
        await timer.WaitForNextTickAsync();
    }

    private static string Text(double number, string format) => number.ToString(format, CultureInfo.InvariantCulture);

    private static void Row(params string[] cells) => Line("| " + string.Join(" | ", cells) + " |");

    private static void Line(string line)
    {
        Judgement.Print(line);
        if (Environment.GetEnvironmentVariable("TREFOIL_BENCH_OUT") is { Length: > 0 } file)
        {
            File.AppendAllText(file, line + "\n");
        }
    }

    private sealed record Round(double Rate, double Before, double During, double Pause, double Served);
}
