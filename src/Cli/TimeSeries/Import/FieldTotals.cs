using System.Text.Json;
using Trefoil.Cli.TimeSeries.Moving;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>The number and the sum of each field's values in a period, by the field's name at the source.</summary>
internal sealed class FieldTotals
{
    /// <summary>Sums of floats depend on the order of adding. A larger difference only costs another copy.</summary>
    private const double Tolerance = 1e-12;

    private readonly Dictionary<string, (long Count, double Sum)> _fields = [];

    public long Values => _fields.Values.Sum(total => total.Count);

    /// <summary>A lower bound, since a point need not have every field.</summary>
    public long Points => _fields.Values.Select(total => total.Count).DefaultIfEmpty().Max();

    public static string Query(MeasurementPath path, IEnumerable<FieldKey> fields, Period period, bool withSums)
    {
        var calls = fields.Select(key =>
            withSums && key.IsNumber ? $"count({key.Selector}), sum({key.Selector})" : $"count({key.Selector})");
        return $"SELECT {string.Join(", ", calls)} FROM {path} WHERE {period.Condition}";
    }

    /// <summary>Reads the answer to <see cref="Query"/>. A sum that is unknown matches no other.</summary>
    public static FieldTotals Of(
        List<JsonElement> rows, IEnumerable<(FieldKey Field, string Origin)> fields, bool withSums)
    {
        var totals = new FieldTotals();
        if (rows is not [var row, ..])
        {
            return totals;
        }

        var cells = new Queue<JsonElement>(row.EnumerateArray().Skip(1));
        double? Next() => cells.Dequeue() is { ValueKind: JsonValueKind.Number } cell ? cell.GetDouble() : null;
        foreach (var (key, origin) in fields)
        {
            var count = (long)(Next() ?? 0);
            var sum = withSums && key.IsNumber ? Next() : null;
            var hasNumbers = key.IsNumber && count > 0;
            totals.Add(origin, count, hasNumbers ? sum ?? double.NaN : 0);
        }

        return totals;
    }

    public void Add(FieldTotals other)
    {
        foreach (var (name, (count, sum)) in other._fields)
        {
            Add(name, count, sum);
        }
    }

    public long MissingFrom(FieldTotals target) =>
        _fields.Sum(own => Math.Max(0, own.Value.Count - target._fields.GetValueOrDefault(own.Key).Count));

    public bool Matches(FieldTotals target) => _fields.All(own =>
    {
        var (count, sum) = target._fields.GetValueOrDefault(own.Key);
        return count == own.Value.Count && Math.Abs(sum - own.Value.Sum) <= Tolerance * Math.Abs(sum);
    });

    private void Add(string name, long count, double sum)
    {
        var before = _fields.GetValueOrDefault(name);
        _fields[name] = (before.Count + count, before.Sum + sum);
    }
}
