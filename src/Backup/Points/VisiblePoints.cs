using System.Runtime.InteropServices;
using System.Text;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Does what a store with a schema would: removes deleted values, and renames those of a losing type.</summary>
internal sealed class VisiblePoints
{
    private readonly Dictionary<(string Database, string Policy), Policy> _policies = [];
    private readonly ILookup<(string Database, string Policy, string Measurement), SchemaRecord.KeepField> _fields;
    private readonly PointDrops _drops;
    private Measurement? _measurement; // of the previous record, as is the next
    private Dictionary<string, FieldType> _types = [];

    public VisiblePoints(MergedSchema schema)
    {
        foreach (var database in schema.Databases())
        {
            foreach (var policy in database.Policies)
            {
                _policies[(database.Name, policy.Name)] = new Policy(0, new Database(database.Name), policy, long.MinValue);
            }
        }

        _fields = schema.Records.OfType<SchemaRecord.KeepField>()
            .Where(field => _policies.ContainsKey((field.Database, field.Policy)))
            .ToLookup(field => (field.Database, field.Policy, field.Measurement));
        _drops = new(schema.Drops);
    }

    /// <summary>The types of the fields in existing policies.</summary>
    public IEnumerable<SchemaRecord.KeepField> Fields => _fields.SelectMany(fields => fields);

    /// <summary>Returns the record's retention policy, or null if none of its values remains.</summary>
    public RetentionPolicy? Filter(SeriesRecord record)
    {
        var name = record.Name;
        if (!_policies.TryGetValue((name.Database, name.Policy), out var policy))
        {
            return null;
        }

        Follow(policy, Encoding.UTF8.GetString(SeriesKey.MeasurementOf(name.Key)));
        ulong? oldest = null;
        foreach (var drop in _drops.Over(policy, record))
        {
            oldest ??= record.Group?.Rows.LowestVersion() ?? record.Values.Min(value => value.Version);
            if (drop.Version >= oldest)
            {
                record.Values.RemoveAll(value => value.Version <= drop.Version && drop.Covers(value.TimeNs));
            }
        }

        if (record.Group?.Rows.Columns.All(column => Fits(column.Field.Name, column.Field.Type)) == true)
        {
            return policy.Settings;
        }

        RenameConflicting(record.Values);
        return record.Values.Count > 0 ? policy.Settings : null;
    }

    private void RenameConflicting(List<PointValue> values)
    {
        Dictionary<Field, Field>? renamed = null;
        foreach (ref var value in _types.Count > 0 ? CollectionsMarshal.AsSpan(values) : [])
        {
            if (!Fits(value.Field.Name, value.Field.Type))
            {
                (renamed ??= []).TryAdd(value.Field, Renamed(value.Field));
                value = value with { Field = renamed[value.Field] };
            }
        }

        if (renamed is not null)
        {
            PointMerge.Resolve(values, 0, laterWins: false);
        }
    }

    private Field Renamed(Field loser) =>
        new(0, ConflictNames.First(loser.Name, loser.Type, name => Fits(name, loser.Type)), loser.Type);

    private bool Fits(string field, FieldType type) => _types.GetValueOrDefault(field, type) == type;

    private void Follow(Policy policy, string measurement)
    {
        if (_measurement?.Policy != policy || _measurement?.Name != measurement)
        {
            var (database, name) = (policy.Database.Name, policy.Settings.Name);
            _measurement = new Measurement(policy, measurement);
            _types = _fields[(database, name, measurement)].ToDictionary(field => field.Field, field => field.Type);
        }
    }
}
