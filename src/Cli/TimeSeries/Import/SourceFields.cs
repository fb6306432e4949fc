using System.Text.RegularExpressions;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Finds the fields of a measurement that can be copied, and reports the others.</summary>
internal sealed partial class SourceFields(QueryStream source, MeasurementPath path, CopyReport report)
{
    private const string FieldsLine = "AUXILIARY FIELDS: ";

    /// <summary>InfluxDB answers a query for one of these from its index, and not with the field's values.</summary>
    private static readonly string[] Reserved = ["_name", "_tagKey", "_tagValue", "_fieldKey", "_seriesKey"];

    /// <summary>For a node, where a field has the same type at all times.</summary>
    public async Task<List<FieldKey>> AllAsync() => (await KeysAsync()).FindAll(Accept);

    /// <summary>In InfluxDB, only the query plan tells the types in one shard.</summary>
    public async Task<List<FieldKey>> OfAsync(ShardPeriod shard)
    {
        if (source.IsTrefoil)
        {
            return await AllAsync();
        }

        var plan = await source.RowsAsync(
            $"EXPLAIN SELECT *::field FROM {path.Quoted} WHERE {shard.Period.Condition}", path.Database);
        var fields = plan.SelectMany(FieldsIn).Distinct().ToList();
        var readsAnything = plan.Exists(row => $"{row[0]}".Length > 0);
        if (readsAnything && fields.Count == 0)
        {
            throw new QueryRefusal("the source's EXPLAIN names no fields");
        }

        if (shard.HasOverlap)
        {
            await AddHiddenTypesAsync(fields);
        }

        if (plan.Exists(row => RowWriter.HasReplacedBytes(row.Cells)))
        {
            fields.RemoveAll(RefuseIfNotUtf8);
        }

        return fields.FindAll(Accept);
    }

    private static IEnumerable<FieldKey> FieldsIn(AnswerRow step) =>
        $"{step[0]}" is var line && line.StartsWith(FieldsLine, StringComparison.Ordinal)
            ? PlannedField().Matches(line[FieldsLine.Length..])
                .Select(match => FieldKey.Of(Regex.Unescape(match.Groups["name"].Value), match.Groups["type"].Value))
            : [];

    private bool RefuseIfNotUtf8(FieldKey key)
    {
        var isReplaced = key.Name.Contains(RowWriter.Replacement, StringComparison.Ordinal);
        if (isReplaced)
        {
            report.Problem($"{path}: field {key.Selector} is not copied: {RowWriter.NotUtf8}");
        }

        return isReplaced;
    }

    private bool Accept(FieldKey key)
    {
        if (!source.IsTrefoil && Reserved.Contains(key.Name))
        {
            report.Problem($"{path}: field {key.Name} is not copied, because InfluxDB's queries cannot read it. "
                + "Load an export with `trefoil ts write`");
            return false;
        }

        if (!LineSpelling.CanSpell(key.Name))
        {
            report.Problem($"{path}: field {key.Selector} is not copied: {RowWriter.BadName}");
            return false;
        }

        return true;
    }

    /// <summary>The plan for overlapping shards shows only the preferred type of each field.</summary>
    private async Task AddHiddenTypesAsync(List<FieldKey> fields)
    {
        foreach (var other in (await KeysAsync()).Except(fields).ToList())
        {
            if (!other.IsNumber)
            {
                fields.Add(other);
            }
            else if (other with { Kind = ValueKind.Float } is var floats && fields.Contains(floats)
                && await MayBeRoundedAsync(floats.Selector))
            {
                report.Problem($"{path}: where its shards overlap, the source gives {other.Selector} as floats, which "
                    + "rounds its values beyond 2^53. Load an export with `trefoil ts write`");
            }
        }
    }

    private async Task<bool> MayBeRoundedAsync(string field)
    {
        const long Exact = 1L << 53;
        var query = $"SELECT {field} FROM {path.Quoted} WHERE {field} >= {Exact} OR {field} <= -{Exact} LIMIT 1";
        return await source.RowsAsync(query, path.Database) is [_, ..];
    }

    private async Task<List<FieldKey>> KeysAsync() =>
        (await source.RowsAsync($"SHOW FIELD KEYS FROM {path.Quoted}", path.Database)).ConvertAll(FieldKey.Of);

    [GeneratedRegex("""(?:"(?<name>(?:[^"\\]|\\["\\n])*)"|(?<name>\w+))::(?<type>\w+)""")]
    private static partial Regex PlannedField();
}
