using System.Globalization;
using System.Text.Json;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries;
using Trefoil.Primitives;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.Demo;

/// <summary>An hour of readings from three greenhouses, and their trend.</summary>
internal static class SamplePoints
{
    public const string Database = "demo";

    private const int Points = 360;
    private static readonly TimeSpan Step = TimeSpan.FromSeconds(10);
    private static readonly string[] Houses = ["fern", "orchid", "tomato"];

    public static int Count => Points * Houses.Length;

    /// <summary>Writes the readings for the hour before <paramref name="end"/> and prints their trend.</summary>
    public static async Task<CliFailure?> ShowAsync(
        int port, DateTimeOffset end, TextWriter output, TimeProvider time, CancellationToken cancellation)
    {
        using var client = new TsClient(new Uri($"http://127.0.0.1:{port}"), time);
        var (_, failure) = await client.QueryAsync($"CREATE DATABASE {Database}", "", cancellation);
        if (failure is not null)
        {
            return failure;
        }

        var (refused, unwritten) = await client.WriteAsync($"/write?db={Database}&precision=s", Readings(end.ToUnixTimeSeconds()), cancellation);
        if (refused is not null || unwritten is not null)
        {
            return unwritten ?? CliFailure.Failed($"sample points were refused: {refused}");
        }

        var (answer, unanswered) = await client.QueryAsync("SELECT mean(temperature) FROM greenhouse WHERE time > now() - 1h GROUP BY time(2m), house fill(none)", Database, cancellation);
        if (unanswered is not null)
        {
            return unanswered;
        }

        output.WriteLine();
        output.WriteLine($"loaded {Count} points through node 1; the last hour's temperatures in two-minute intervals:");
        output.WriteLine();
        output.Write(
            TextTable.Format(["HOUSE", "MIN", "MAX", "TREND"], [.. QueryVerb.SeriesOf(answer).Select(Row)]));
        return null;
    }

    private static string[] Row(JsonElement series)
    {
        var means = series.Each("values").Select(row => row[1].GetDouble()).ToList();
        return [series.Member("tags").Said("house"), Text(means.Min()), Text(means.Max()), Sparkline.Of(means)];
    }

    /// <summary>Uses a fixed seed, so every demo shows the same trend whenever it runs.</summary>
    private static ReadOnlyMemory<byte> Readings(long now)
    {
        var random = new Prng(2026);
        var writer = new LineWriter();
        for (var point = 0; point < Points; point++)
        {
            for (var house = 0; house < Houses.Length; house++)
            {
                var temperature = 18 + (3 * house) + (4 * Math.Sin((point / 60.0) + house)) + (random.Below(100) / 100.0);
                writer.Begin("greenhouse").Tag("house", Houses[house]).Float("temperature", Math.Round(temperature, 2)).Integer("humidity", 60 + random.Below(20))
                    .End(now - ((Points - point) * (long)Step.TotalSeconds));
            }
        }

        return writer.Written;
    }

    private static string Text(double number) => number.ToString("0.0", CultureInfo.InvariantCulture);
}
