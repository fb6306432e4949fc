using System.Text.Json;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>A row of SHOW RETENTION POLICIES.</summary>
internal sealed record PolicyRow(PolicySettings Settings, bool IsDefault)
{
    public string Name => Settings.Name;

    /// <summary>0 is unlimited.</summary>
    public long DurationNs => Settings.DurationNs ?? 0;

    /// <summary>The settings as CREATE takes them.</summary>
    public string Clauses => $"DURATION {Spell(DurationNs)} REPLICATION {Math.Max(1, Settings.Replicas ?? 1)}"
        + (Settings.ShardGroupDurationNs is > 0 and var shard ? $" SHARD DURATION {Spell(shard)}" : "");

    public static PolicyRow Of(JsonElement row) =>
        new(new($"{row[0]}", Parse($"{row[1]}"), row[3].GetInt32(), Parse($"{row[2]}")), row[4].GetBoolean());

    public static string Spell(long durationNs) => durationNs == 0 ? "INF" : Durations.Text(durationNs);

    /// <summary>Reads a duration as Go prints it, such as 1h0m0.5s. InfluxQL has no fractions.</summary>
    private static long Parse(string text)
    {
        var exact = text.Split('.') is [var whole, [.. var fraction, 's']]
            ? $"{whole}s{fraction.PadRight(9, '0')}ns"
            : text;
        var (ns, error) = Durations.Parse(exact);
        return error is null ? ns : throw new IOException($"a policy has the unreadable duration '{text}'");
    }
}
