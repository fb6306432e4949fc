using System.Globalization;
using System.Text;
using System.Text.Json;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Security;
using static Trefoil.Cluster.Backup.WriteHistory;

namespace Trefoil.Cluster.Everything;

/// <summary>Containers that each report once a second for a minute, and a gauge that a continuous query sums up.</summary>
/// <remarks>The shortest retention is an hour. So the containers' times are 55 minutes old, and they expire after five.
/// A tick is a second since the start, and also the value of all its points.</remarks>
internal sealed class Fleet(JudgedClient client, Random random)
{
    private const int NewPerTick = 30;
    private const int Lifetime = 60;
    private const int Containers = NewPerTick * Lifetime;
    private const int Age = 55 * 60;

    /// <summary>Ticks that are younger than this have not expired, even when a slow answer arrives.</summary>
    private const int SurelyKept = 180;

    /// <summary>Retention goes in steps of a minute, so older ticks than this have expired.</summary>
    private const int SurelyExpired = 480;

    private const int Interval = 10;

    /// <summary>The continuous query computes each interval again for two minutes.</summary>
    private const int SurelySummed = 180;

    private readonly long _start = NowMs / 1000 / Interval * Interval;
    private volatile int _written; // ticks

    private int Now => (int)((NowMs / 1000) - _start);

    public async Task PrepareAsync()
    {
        await client.Site.QueryAsync("CREATE DATABASE d WITH DURATION 1h NAME raw");
        await client.Site.QueryAsync("CREATE RETENTION POLICY forever ON d DURATION INF REPLICATION 1");
        await client.Site.QueryAsync(
            "CREATE CONTINUOUS QUERY sums ON d RESAMPLE FOR 2m BEGIN "
            + $"SELECT sum(v) INTO forever.sums FROM gauge GROUP BY time({Interval}s) END");
    }

    /// <summary>A tick is repeated until it is acknowledged, as an agent does.</summary>
    public async Task WriteAsync()
    {
        while (_written <= Now && await client.WriteAsync("writes of points", "/write?db=d&precision=s", Lines(_written)))
        {
            _written++;
        }
    }

    public Task ReadAsync(int turn) => (turn % 4) switch
    {
        0 => ReadTicksAsync(),
        1 => ReadContainerAsync(),
        2 => QueryAsync(
            "expired points", $"SELECT count(v) FROM cpu WHERE time < {TimeOf(Now - SurelyExpired)}s", "", IsSubset),
        _ => ReadSumsAsync(),
    };

    /// <summary>Waits until every complete interval has its sum, and then ends the continuous query.</summary>
    public async Task FinishAsync()
    {
        var intervals = _written / Interval;
        await Eventually.Equals(
            "the sums", SumsOf(intervals), async () => Rows(await client.Site.QueryAsync(SumsQuery(intervals))),
            TestCluster.DefaultDeadline);
        await client.Site.QueryAsync("DROP CONTINUOUS QUERY sums ON d");
    }

    private static long SumOf(int first, int last) => (long)(first + last) * (last - first + 1) / 2;

    private static string SumsOf(int intervals) =>
        intervals == 0 ? "" : $"{intervals} {SumOf(0, (intervals * Interval) - 1)}";

    private static long[] NumbersIn(string rows) =>
    [
        .. rows.Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Select(number => long.Parse(number, CultureInfo.InvariantCulture)),
    ];

    private static bool IsSubset(long[] seen, long[] all) => seen.SequenceEqual(all.Intersect(seen));

    /// <summary>Counts and sums of some of the points, which are never negative.</summary>
    private static bool IsNotGreater(long[] seen, long[] all) =>
        seen.Length <= all.Length && seen.Zip(all).All(pair => pair.First <= pair.Second);

    /// <summary>The values of all rows, without their times.</summary>
    private static string Rows(HttpReply reply)
    {
        if (reply.Status != 200)
        {
            return $"{reply}";
        }

        return reply.Json.GetProperty("results")[0].TryGetProperty("series", out var series)
            ? string.Join(' ', series[0].GetProperty("values").EnumerateArray().SelectMany(WithoutTime))
            : "";

        static IEnumerable<JsonElement> WithoutTime(JsonElement row) => row.EnumerateArray().Skip(1);
    }

    private long TimeOf(int tick) => _start + tick - Age;

    private string Lines(int tick)
    {
        var lines = new StringBuilder().Append($"gauge v={tick}i {_start + tick}\n");
        foreach (var container in Enumerable.Range(tick * NewPerTick, Containers))
        {
            lines.Append($"cpu,container=c{container},app=a{container % 20} v={tick}i,busy={container * 37 % 101}.5");
            lines.Append($" {TimeOf(tick)}\n");
        }

        return lines.ToString();
    }

    private Task ReadTicksAsync()
    {
        var (oldest, last) = (Math.Max(0, Now - SurelyKept), _written - 1);
        if (last < oldest)
        {
            return Task.CompletedTask;
        }

        var first = random.Next(oldest, last + 1);
        return QueryAsync(
            "queries of points",
            $"SELECT count(v), sum(v) FROM cpu WHERE time >= {TimeOf(first)}s AND time <= {TimeOf(last)}s",
            $"{Containers * (last - first + 1)} {Containers * SumOf(first, last)}", IsNotGreater);
    }

    private Task ReadContainerAsync()
    {
        var newest = _written - 1;
        if (newest < 0 || Now - newest > SurelyKept - (2 * Lifetime))
        {
            return Task.CompletedTask;
        }

        var container = random.Next(Math.Max(0, newest - Lifetime) * NewPerTick, (newest * NewPerTick) + Containers);
        var last = container / NewPerTick;
        var first = Math.Max(0, last - Lifetime + 1);
        return QueryAsync(
            "queries of points",
            $"SELECT v FROM cpu WHERE container = 'c{container}' AND time <= {TimeOf(newest)}s",
            string.Join(' ', Enumerable.Range(first, Math.Min(last, newest) - first + 1)), IsSubset);
    }

    private Task<bool> ReadSumsAsync()
    {
        var intervals = Math.Max(0, Math.Min(_written, Now - SurelySummed)) / Interval;
        return QueryAsync("downsampled points", SumsQuery(intervals), SumsOf(intervals), IsNotGreater);
    }

    private string SumsQuery(int intervals) =>
        $"SELECT count(sum), sum(sum) FROM forever.sums WHERE time < {_start + (intervals * Interval)}s";

    private Task<bool> QueryAsync(string kind, string statement, string expected, Func<long[], long[], bool> isPart) =>
        client.ReadAsync(
            kind, $"/query?db=d&epoch=s&q={Uri.EscapeDataString(statement)}", expected, Rows,
            isStale: seen => isPart(NumbersIn(seen), NumbersIn(expected)));
}
