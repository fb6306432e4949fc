using System.Text.Json;
using System.Text.RegularExpressions;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>The queries about one measurement of the source. Each stays within a <see cref="ShardPeriod"/>.</summary>
internal sealed partial class SourceMeasurement(InfluxSource source, MeasurementPath path, CopyReport report)
{
    private const string FieldsLine = "AUXILIARY FIELDS: ";
    private const int NumbersInChunk = 20_000;
    private const int StringsInChunk = 250;

    /// <summary>InfluxDB answers a query for one of these from its index, and not with the field's values.</summary>
    private static readonly string[] Reserved = ["_name", "_tagKey", "_tagValue", "_fieldKey", "_seriesKey"];

    /// <summary>The fields that can be copied. Only the query plan tells the types in one shard.</summary>
    public async Task<List<FieldKey>> FieldsAsync(ShardPeriod shard)
    {
        var plan = await RowsAsync($"EXPLAIN SELECT *::field FROM {path} WHERE {shard.Period.Condition}");
        var fields = plan.Select(row => $"{row[0]}")
            .Where(line => line.StartsWith(FieldsLine, StringComparison.Ordinal))
            .SelectMany(line => PlannedField().Matches(line[FieldsLine.Length..]))
            .Select(match => FieldKey.Of(Regex.Unescape(match.Groups["name"].Value), match.Groups["type"].Value))
            .Distinct().ToList();
        var readsAnything = plan.Exists(row => $"{row[0]}".Length > 0);
        if (readsAnything && fields.Count == 0)
        {
            throw new SourceRefusal("the source's EXPLAIN names no fields");
        }

        if (shard.HasOverlap)
        {
            await AddHiddenTypesAsync(fields);
        }

        return fields.FindAll(Accept);
    }

    /// <summary>Null if the period has no point, or the source's limits forbid the search.</summary>
    public async Task<long?> LastTimeAsync(List<FieldKey> fields, Period period)
    {
        try
        {
            var rows = await RowsAsync($"{Select(fields, period)} ORDER BY time DESC LIMIT 1");
            return rows is [var row] ? row[0].GetInt64() : null;
        }
        catch (SourceRefusal refusal) when (refusal.MayPassInHalves(period))
        {
            return null;
        }
    }

    public async Task<FieldTotals> TotalsAsync(List<FieldKey> fields, Period period, bool withSums)
    {
        try
        {
            var rows = period.IsEmpty ? [] : await RowsAsync(FieldTotals.Query(path, fields, period, withSums));
            return FieldTotals.Of(rows, fields.Select(key => (key, key.Name)), withSums);
        }
        catch (SourceRefusal refusal) when (refusal.MayPassInHalves(period))
        {
            var totals = new FieldTotals();
            foreach (var half in period.Split(2))
            {
                totals.Add(await TotalsAsync(fields, half, withSums));
            }

            return totals;
        }
        catch (SourceRefusal) when (withSums)
        {
            // A sum may be infinite, which InfluxDB cannot put in JSON.
            return await TotalsAsync(fields, period, withSums: false);
        }
    }

    /// <summary>Passes on all points, and adds up the numbers of values that <paramref name="take"/> returns.</summary>
    public async Task<long> ReadAsync(List<FieldKey> fields, Period period, Func<JsonElement, Task<long>> take)
    {
        var width = fields.Sum(key => key.Kind == ValueKind.Text ? NumbersInChunk / StringsInChunk : 1);
        var values = 0L;
        try
        {
            await source.StreamAsync(
                $"{Select(fields, period)} GROUP BY *", path.Database, Math.Max(1, NumbersInChunk / width),
                restart: () => values = 0, async series => values += await take(series));
        }
        catch (SourceRefusal refusal) when (refusal.MayPassInHalves(period))
        {
            values = 0;
            foreach (var half in period.Split(2))
            {
                values += await ReadAsync(fields, half, take);
            }
        }

        return values;
    }

    private bool Accept(FieldKey key)
    {
        if (Reserved.Contains(key.Name))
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
        var rows = await RowsAsync($"SHOW FIELD KEYS FROM {path}");
        var all = rows.Select(row => FieldKey.Of($"{row[0]}", $"{row[1]}"));
        foreach (var other in all.Except(fields).ToList())
        {
            if (!other.IsNumber)
            {
                fields.Add(other);
            }
            else if (fields.Contains(other with { Kind = ValueKind.Float }))
            {
                report.Warn($"{path}: where its shards overlap, the source gives {other.Selector} as floats, which "
                    + "rounds values beyond 2^53. An export has them exactly");
            }
        }
    }

    private string Select(List<FieldKey> fields, Period period) =>
        $"SELECT {string.Join(", ", fields.Select(key => key.Selector))} FROM {path} WHERE {period.Condition}";

    private Task<List<JsonElement>> RowsAsync(string query) => source.RowsAsync(query, path.Database);

    [GeneratedRegex("""(?:"(?<name>(?:[^"\\]|\\["\\n])*)"|(?<name>\w+))::(?<type>\w+)""")]
    private static partial Regex PlannedField();
}
