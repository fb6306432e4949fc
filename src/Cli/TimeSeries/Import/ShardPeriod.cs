using System.Text.Json;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>A period in which no shard of the source begins or ends. InfluxDB converts or hides values when a query
/// spans shards that differ in a field's type. Shards can overlap after a change of SHARD DURATION.</summary>
internal sealed record ShardPeriod(Period Period, bool HasOverlap)
{
    /// <summary>From one policy's rows of SHOW SHARD GROUPS, oldest first.</summary>
    public static List<ShardPeriod> Of(IEnumerable<AnswerRow> groups)
    {
        var steps = new SortedDictionary<long, int>();
        foreach (var group in groups)
        {
            var (start, end) = (Boundary(group["start_time"]), Boundary(group["end_time"]));

            // The start of the earliest possible shard does not fit in 64 bits, and may have wrapped around.
            start = start > end ? -LineReader.TimeLimit : start;
            steps[start] = steps.GetValueOrDefault(start) + 1;
            steps[end] = steps.GetValueOrDefault(end) - 1;
        }

        var (periods, open, previous) = (new List<ShardPeriod>(), 0, 0L);
        foreach (var (time, step) in steps)
        {
            if (open > 0)
            {
                periods.Add(new(new(previous, time - 1), open > 1));
            }

            (open, previous) = (open + step, time);
        }

        return periods;
    }

    /// <summary>The end of the latest possible shard is shown without its fraction of a second.</summary>
    private static long Boundary(JsonElement time) => time.GetDateTimeOffset().ToUnixTimeSeconds() switch
    {
        >= long.MaxValue / Period.SecondNs => long.MaxValue,
        < long.MinValue / Period.SecondNs => -LineReader.TimeLimit,
        var seconds => seconds * Period.SecondNs,
    };
}
