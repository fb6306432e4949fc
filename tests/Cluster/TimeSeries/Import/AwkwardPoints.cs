using System.Globalization;
using System.Text;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary>Seeded points whose names and values need every kind of escape.</summary>
internal static class AwkwardPoints
{
    private static readonly string[] Pieces =
        [" ", ",", "=", "\"", "'", "\\x", "\\\"", "#", ";", "/", "::", "\u00fc", "\U0001F600", "select", "."];

    private static readonly double[] Floats = [0, -0.0, 1, 1e21, 1e-7, 0.1 + 0.2, double.MaxValue, double.Epsilon];
    private static readonly long[] Integers = [0, -1, long.MinValue, long.MaxValue, (1L << 53) + 1];

    /// <summary><c>influx -import</c> changes line breaks, and influxd loses a measurement with <c>\"</c>.</summary>
    public static string Of(int seed, bool lineBreaks, bool forInflux)
    {
        var random = new Random(seed);
        T Any<T>(T[] all) => all[random.Next(all.Length)];
        string[] Names(char first, int count) =>
        [
            .. Enumerable.Range(0, count)
                .Select(n => string.Create(CultureInfo.InvariantCulture, $"{first}{n}{Any(Pieces)}{Any(Pieces)}")),
        ];
        var (measurements, tags, values, fields) = (Names('m', 5), Names('t', 4), Names('v', 6), Names('f', 12));
        measurements[0] += "\\\"";
        measurements = [.. measurements.Where(name => !forInflux || !name.Contains("\\\"", StringComparison.Ordinal))];
        string[] breaks = lineBreaks ? ["\n", "\r", "\n# DDL\n\n"] : [];
        string[] texts = [.. Pieces, "", "\\", "\t", .. breaks];
        var writer = new LineWriter();
        for (var point = 0; point < 400; point++)
        {
            writer.Begin(Any(measurements));
            foreach (var tag in tags.Where(_ => random.Next(3) == 0))
            {
                writer.Tag(tag, Any(values));
            }

            foreach (var field in Enumerable.Range(0, 3).Select(_ => random.Next(fields.Length)).Distinct())
            {
                _ = (field % 4) switch
                {
                    0 => writer.Float(fields[field], Any(Floats)),
                    1 => writer.Integer(fields[field], Any(Integers)),
                    2 => writer.Boolean(fields[field], random.Next(2) == 0),
                    _ => writer.Text(fields[field], Any(texts) + Any(texts)),
                };
            }

            writer.End(Any([-1_000_000_000_000_000_000, 1_700_000_000_000_000_000]) + random.Next(1000));
        }

        return Encoding.UTF8.GetString(writer.Written.Span);
    }
}
