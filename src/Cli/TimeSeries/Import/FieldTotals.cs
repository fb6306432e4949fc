using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Primitives;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Totals of each field's values in a period: of all series together, or of each by itself.</summary>
internal sealed class FieldTotals
{
    /// <summary>By the hash of the tags, and by the field's name at the source.</summary>
    private readonly Dictionary<(ulong Series, string Field), Total> _totals = [];

    public long Values => _totals.Values.Sum(total => total.Count);

    /// <summary>A lower bound, since a point need not have every field.</summary>
    public long Points => _totals.Values.Select(total => total.Count).DefaultIfEmpty().Max();

    /// <summary>The columns that <see cref="AddCounts"/> reads.</summary>
    public static string Counts(IEnumerable<StoredField> fields) =>
        string.Join(", ", fields.Select(stored => $"count({stored.Field.Selector})"));

    /// <summary>Takes a series of counts.</summary>
    public void AddCounts(JsonElement series, IReadOnlyList<StoredField> fields)
    {
        var tags = HashOfTags(series);
        foreach (var row in series.Each("values"))
        {
            for (var column = 0; column < fields.Count; column++)
            {
                if (row[column + 1] is { ValueKind: JsonValueKind.Number } count)
                {
                    Add((tags, fields[column].Origin), new((long)count.GetDouble(), 0));
                }
            }
        }
    }

    /// <summary>Takes a series of points, and adds up the hashes of their times and values.</summary>
    public void AddValues(JsonElement series, IReadOnlyList<StoredField> fields)
    {
        var tags = HashOfTags(series);
        foreach (var row in series.Each("values"))
        {
            var time = (ulong)row[0].GetInt64();
            for (var column = 0; column < fields.Count; column++)
            {
                if (row[column + 1] is { ValueKind: not JsonValueKind.Null } cell)
                {
                    Add((tags, fields[column].Origin), new(1, Hash(time, HashOf(cell, fields[column].Field))));
                }
            }
        }
    }

    public void Add(FieldTotals other)
    {
        foreach (var (key, total) in other._totals)
        {
            Add(key, total);
        }
    }

    public void Clear() => _totals.Clear();

    public long MissingFrom(FieldTotals target) =>
        _totals.Sum(own => Math.Max(0, own.Value.Count - target._totals.GetValueOrDefault(own.Key).Count));

    public bool Matches(FieldTotals target) =>
        _totals.All(own => own.Value == target._totals.GetValueOrDefault(own.Key));

    /// <summary>An empty tag is one that only other series have.</summary>
    private static ulong HashOfTags(JsonElement series) => RowWriter.TagsOf(series)
        .Aggregate(0UL, (sum, tag) => sum + Hash(Hash(tag.Key), Hash(tag.Value)));

    /// <summary>An integer hashes like the float that <see cref="FieldPlan"/> may have made of it.</summary>
    private static ulong HashOf(JsonElement cell, FieldKey field) => cell.ValueKind switch
    {
        JsonValueKind.String => Hash(cell.GetString()!),
        JsonValueKind.Number when field.Kind == ValueKind.Float || FitsFloat(cell) =>
            BitConverter.DoubleToUInt64Bits(cell.GetDouble()),
        _ => Hash64.Of(JsonMarshal.GetRawUtf8Value(cell)),
    };

    private static bool FitsFloat(JsonElement cell) =>
        cell.TryGetInt64(out var whole) && whole is >= -FieldPlan.MaxExact and <= FieldPlan.MaxExact;

    private static ulong Hash(string text) => Hash64.Of(Encoding.UTF8.GetBytes(text));

    private static ulong Hash(ulong first, ulong second) => Hash64.Of(MemoryMarshal.AsBytes([first, second]));

    private void Add((ulong Series, string Field) key, Total more)
    {
        if (more.Count > 0)
        {
            ref var total = ref CollectionsMarshal.GetValueRefOrAddDefault(_totals, key, out _);
            total = new(total.Count + more.Count, total.Hash + more.Hash);
        }
    }

    private readonly record struct Total(long Count, ulong Hash);
}
