using System.Globalization;
using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.Backup.Points;

/// <summary>Finds the drops, deletions and shortened retention policies in the archive of time series.</summary>
internal sealed class PointActs : IActReader
{
    /// <summary>Each owner archives a record, and the earliest time counts.</summary>
    private readonly Dictionary<SchemaRecord, long> _records = [];

    private List<SchemaRecord.KeepPolicy> _policies = []; // of the backup

    public string Model => "timeseries";

    /// <summary>The records of one statement have the same time.</summary>
    public IEnumerable<DestructiveAct> Acts
    {
        get
        {
            var policies = _policies.ToDictionary(keep => (keep.Database, keep.Settings.Name));
            foreach (var statement in _records.Keys.OrderBy(MadeAt).GroupBy(record => (record.Database, record.At)))
            {
                var record = statement.MinBy(RankOf)!;
                var act = record is SchemaRecord.KeepPolicy keep ? Shortening(keep, policies) : Drop(record, policies);
                if (act is not null)
                {
                    yield return act with { AtMs = _records[record] };
                }
            }
        }
    }

    /// <summary>Gives a retention policy this duration.</summary>
    public static string AlterStatement(string database, RetentionPolicy policy) =>
        $"ALTER RETENTION POLICY {Quoting.Name(policy.Name)} ON {Quoting.Name(database)} DURATION "
        + (policy.DurationNs == 0 ? "INF" : Durations.Text(policy.DurationNs));

    public async Task BeginAsync(IRestoreSource backup, CancellationToken cancellation)
    {
        var (_, schema) = await StoredPoints.ReadSchemaAsync(backup, cancellation);
        _policies = [.. schema.Records.OfType<SchemaRecord.KeepPolicy>()];
    }

    public void Read(ReadOnlyMemory<byte> change)
    {
        var (atMs, _, schema) = ChangeRecord.TryRead(change) ?? throw PointBackup.Unreadable("The archive");
        foreach (var record in schema.Where(record => record.IsDrop || record is SchemaRecord.KeepPolicy))
        {
            _records[record] = Math.Min(atMs, _records.GetValueOrDefault(record, atMs));
        }
    }

    private static (long, HybridTime) MadeAt(SchemaRecord record) => (Provisional.MadeAtMs(record.At), record.At);

    /// <summary>A deletion also drops the measurements that it empties, and a database its queries.</summary>
    private static int RankOf(SchemaRecord record) =>
        record is SchemaRecord.DropDatabase or SchemaRecord.DeletePoints ? 0 : 1;

    private static DestructiveAct? Shortening(
        SchemaRecord.KeepPolicy keep, Dictionary<(string Database, string Name), SchemaRecord.KeepPolicy> policies)
    {
        var before = policies.GetValueOrDefault((keep.Database, keep.Settings.Name));
        if (before?.At >= keep.At)
        {
            return null;
        }

        policies[(keep.Database, keep.Settings.Name)] = keep;
        return before?.Settings.KeepsLongerThan(keep.Settings) != true ? null
            : new(0, AlterStatement(keep.Database, keep.Settings), [new PointSelection(keep.Database)])
            {
                FirstStatement = AlterStatement(keep.Database, before.Settings),
            };
    }

    private static DestructiveAct Drop(
        SchemaRecord drop, Dictionary<(string Database, string Name), SchemaRecord.KeepPolicy> policies)
    {
        foreach (var (name, _) in policies.Where(
            each => each.Key.Database == drop.Database && SchemaRules.Ends(drop, each.Value)).ToList())
        {
            policies.Remove(name);
        }

        var on = $"ON {Quoting.Name(drop.Database)}";
        var (text, measurement) = drop switch
        {
            SchemaRecord.DropPolicy policy => ($"DROP RETENTION POLICY {Quoting.Name(policy.Policy)} {on}", null),
            SchemaRecord.DropQuery query => ($"DROP CONTINUOUS QUERY {Quoting.Name(query.Name)} {on}", null),
            SchemaRecord.DropMeasurement(_, var name, _) => ($"DROP MEASUREMENT {Quoting.Name(name)} {on}", name),
            SchemaRecord.DeletePoints delete =>
                ($"DELETE {on} {delete.Series}".TrimEnd() + TimesOf(delete), OnlyMeasurementOf(delete)),
            _ => ($"DROP DATABASE {Quoting.Name(drop.Database)}", (string?)null),
        };
        return new(0, text, [new PointSelection(drop.Database, measurement)]);
    }

    private static string? OnlyMeasurementOf(SchemaRecord.DeletePoints delete) =>
        PointDrops.Read(delete).Series.Sources is [Source.Measurement { Pattern: null } only] ? only.Name : null;

    private static string TimesOf(SchemaRecord.DeletePoints delete) =>
        (delete.FromNs > PointBatch.EarliestNs ? $", from {TextOf(delete.FromNs)}" : "")
        + (delete.ToNs < PointBatch.LatestNs ? $", through {TextOf(delete.ToNs)}" : "");

    private static string TextOf(long ns)
    {
        var fraction = ((ns % 1_000_000_000) + 1_000_000_000) % 1_000_000_000;
        var second = DateTimeOffset.FromUnixTimeSeconds((long)(((Int128)ns - fraction) / 1_000_000_000));
        return string.Create(CultureInfo.InvariantCulture, $"{second:s}.{fraction:D9}").TrimEnd('0').TrimEnd('.') + "Z";
    }
}
