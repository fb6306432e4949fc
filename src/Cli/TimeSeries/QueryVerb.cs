using System.Globalization;
using System.Text.Json;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.TimeSeries;

/// <summary>query: prints query results as tables.</summary>
internal static class QueryVerb
{
    /// <summary>The minimum number of values for a sparkline.</summary>
    private const int LeastForCourse = 4;

    public static async Task<CliFailure?> RunAsync(
        TsClient client, string query, string database, bool json, TextWriter output, Action<string> warn, CancellationToken cancellation)
    {
        var (answer, failure) = await client.QueryAsync(query, database, cancellation);
        if (failure is not null)
        {
            return failure;
        }

        if (json)
        {
            output.WriteLine(answer.GetRawText());
        }
        else
        {
            var isFirst = true;
            foreach (var series in SeriesOf(answer))
            {
                output.Write((isFirst ? "" : "\n") + Text(series));
                isFirst = false;
            }
        }

        WarningsOf(answer).ForEach(warn);
        var errors = answer.Each("results").Select(result => result.Said("error")).Where(error => error.Length > 0).ToList();
        return errors.Count == 0 ? null : CliFailure.Failed(Screen.Safe(errors[0]));
    }

    public static List<string> WarningsOf(JsonElement answer) =>
        [.. answer.Each("results").SelectMany(result => result.Each("messages")).Select(message => message.Said("text"))];

    public static IEnumerable<JsonElement> SeriesOf(JsonElement answer) => answer.Each("results").SelectMany(result => result.Each("series"));

    public static IEnumerable<string[]> RowsOf(JsonElement series) =>
        series.Each("values").Select(row => row.EnumerateArray().Select(Shown).ToArray());

    /// <summary>Formats a series: its name and tags, its rows, and a sparkline per numeric column.</summary>
    internal static string Text(JsonElement series)
    {
        var columns = series.Each("columns").Select(column => Screen.Safe(column.GetString()!)).ToList();
        var rows = RowsOf(series).ToList();
        var tags = series.Member("tags") is { ValueKind: JsonValueKind.Object } object_ ? object_.EnumerateObject().Select(tag => $" {tag.Name}={tag.Value}") : [];
        var head = Screen.Safe(series.Said("name") + string.Concat(tags));
        var courses = Enumerable.Range(0, columns.Count).Where(column => columns[column] != "time").Select(column => Course(columns[column], series, column));
        return (head.Length == 0 ? "" : head + "\n") + TextTable.Format(columns, rows) + string.Concat(courses);
    }

    private static string Course(string name, JsonElement series, int column)
    {
        var numbers = series.Each("values").Select(row => row[column]).Select(cell => cell.ValueKind == JsonValueKind.Number ? cell.GetDouble() : double.NaN).ToList();
        var known = numbers.Where(double.IsFinite).ToList();
        return known.Count < LeastForCourse
            ? ""
            : string.Create(CultureInfo.InvariantCulture, $"{name}  {Sparkline.Of(numbers)}  {known.Min():0.###} to {known.Max():0.###}\n");
    }

    private static string Shown(JsonElement cell) => cell.ValueKind switch
    {
        JsonValueKind.String => Screen.Safe(cell.GetString()!),
        JsonValueKind.Null => "",
        _ => cell.GetRawText(),
    };
}
