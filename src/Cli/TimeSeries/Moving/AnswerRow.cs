using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>A row of an answer to SHOW. Versions of InfluxDB differ in the order of the columns.</summary>
internal readonly record struct AnswerRow(JsonElement Series, JsonElement Cells)
{
    /// <summary>The name of its series, such as a measurement.</summary>
    public string Name => Series.Said("name");

    public JsonElement this[int column] => Cells[column];

    public JsonElement this[string column] => Find(column) ?? throw new FormatException($"no column '{column}'");

    public static IEnumerable<AnswerRow> Of(JsonElement series) =>
        series.Each("values").Select(cells => new AnswerRow(series, cells));

    /// <summary>Whether an exception comes from reading JSON of an unexpected shape.</summary>
    public static bool IsMisread(Exception error) =>
        error is InvalidOperationException or FormatException or IndexOutOfRangeException;

    public JsonElement? Find(string column) =>
        Series.Each("columns").ToList().FindIndex(name => name.ValueEquals(column)) is >= 0 and var at
            ? Cells[at]
            : null;
}
