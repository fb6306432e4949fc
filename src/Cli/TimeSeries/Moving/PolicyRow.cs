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

    /// <summary>InfluxDB 1.12 can refuse points that are too far in the future or the past.</summary>
    public bool HasWriteLimits { get; private init; }

    public static PolicyRow Of(AnswerRow row)
    {
        long Duration(string column) => Parse($"{row[column]}");
        bool IsSet(string column) => $"{row.Find(column)}" is not ("" or "0s");
        var settings = new PolicySettings(
            $"{row["name"]}", Duration("duration"), row["replicaN"].GetInt32(), Duration("shardGroupDuration"));
        return new(settings, row["default"].GetBoolean())
        {
            HasWriteLimits = IsSet("futureWriteLimit") || IsSet("pastWriteLimit"),
        };
    }

    /// <summary>The statement that creates a database with this as its default policy.</summary>
    public string CreateWithDatabase(string database) =>
        $"CREATE DATABASE {Quoting.Quoted(database)} WITH {Clauses} NAME {Quoting.Quoted(Name)}";

    public string CreateIn(string database) =>
        $"CREATE RETENTION POLICY {Quoting.Quoted(Name)} ON {Quoting.Quoted(database)} {Clauses}";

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
