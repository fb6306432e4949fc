using System.Text;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Takes the values from one time to another, both included, whose versions are not above its own.</summary>
internal sealed record PointDrop(string? Policy, SeriesSelector Series, long FromNs, long ToNs, ulong Version)
{
    public bool IsIn(string policy) => (Policy ?? policy) == policy;

    public bool Covers(long timeNs) => timeNs >= FromNs && timeNs <= ToNs;
}

/// <summary>Finds the drops and deletions that concern a record. It is fastest for sorted records.</summary>
internal sealed class PointDrops(IEnumerable<SchemaRecord> drops)
{
    private readonly ILookup<string, PointDrop> _byDatabase = drops.ToLookup(drop => drop.Database, Read);
    private Measurement? _measurement; // of the previous record, as is the next
    private List<PointDrop> _relevant = [];

    /// <summary>Those that name the record's series in a policy, and overlap its times.</summary>
    public IEnumerable<PointDrop> Over(Policy policy, SeriesRecord record)
    {
        var (name, (fromNs, toNs)) = (Encoding.UTF8.GetString(record.Name.Measurement), record.Times);
        if (_measurement?.Policy != policy || _measurement?.Name != name)
        {
            _measurement = new Measurement(policy, name);
            _relevant = [.. _byDatabase[policy.Database.Name]
                .Where(drop => drop.IsIn(policy.Settings.Name) && drop.Series.Has(policy, name))];
        }

        if (_relevant.Count == 0 || fromNs > toNs)
        {
            return [];
        }

        var series = new Series(_measurement.Value, record.Name.Key);
        return _relevant.Where(
            drop => drop.FromNs <= toNs && drop.ToNs >= fromNs && drop.Series.Where?.Holds(series) != false);
    }

    public static PointDrop Read(SchemaRecord record)
    {
        var all = new PointDrop(null, SeriesSelector.All, long.MinValue, long.MaxValue, record.At.Packed);
        return record switch
        {
            SchemaRecord.DropPolicy drop => all with { Policy = drop.Policy },
            SchemaRecord.DropMeasurement drop => all with { Series = SeriesSelector.Measurement(drop.Measurement) },
            SchemaRecord.DeletePoints delete => all with
            {
                Series = SeriesSelector.TryParse(delete.Series) ?? throw new BackupFailure(
                    "A DELETE has a condition that this version cannot read. Use a newer trefoil."),
                FromNs = delete.FromNs,
                ToNs = delete.ToNs,
            },
            _ => all,
        };
    }
}
