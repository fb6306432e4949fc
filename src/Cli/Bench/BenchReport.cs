using System.Globalization;
using System.Text.Json;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;

namespace Trefoil.Cli.Bench;

/// <summary>One model's reads or writes.</summary>
internal sealed record BenchRow(string Model, string Operation, int Nodes, int Batch, TimeSpan Elapsed, Tally Tally)
{
    public double PerSecond => Tally.Requests / Elapsed.TotalSeconds;
}

/// <summary>The results of a run, as a table or as JSON.</summary>
internal sealed class BenchReport(BenchPlan plan)
{
    private static readonly (string Name, int PerMille)[] Percentiles =
        [("p50", 500), ("p95", 950), ("p99", 990), ("p99.9", 999), ("max", 1000)];

    public List<BenchRow> Rows { get; } = [];

    /// <summary>Models that did not run, with the reason.</summary>
    public List<(string Model, CliFailure Reason)> Skipped { get; } = [];

    /// <summary>Messages about data that was not deleted.</summary>
    public List<string> LeftBehind { get; } = [];

    public string Table() => Rows.Count == 0 ? "" : TextTable.Format(
        ["MODEL", "OP", "NODES", "REQUESTS", "REQ/S", "ITEMS/S", .. Percentiles.Select(p => p.Name.ToUpperInvariant()),
            "ERRORS"],
        [.. Rows.Select(row => (string[])
        [
            row.Model, row.Operation, $"{row.Nodes}", $"{row.Tally.Requests}", Number(row.PerSecond, "0"),
            Number(row.PerSecond * row.Batch, "0"),
            .. Percentiles.Select(p =>
                row.Tally.Milliseconds(p.PerMille) is { } ms ? Number(ms, ms < 100 ? "0.00" : "0") + "ms" : "-"),
            $"{row.Tally.Errors}",
        ])]);

    public string Json(bool isInterrupted) => JsonText.Object(json =>
    {
        json.WriteNumber("clients", plan.Clients);
        Write(json, "rate", plan.Rate);
        json.WriteBoolean("interrupted", isInterrupted);
        json.Objects("results", Rows, row =>
        {
            json.WriteString("model", row.Model);
            json.WriteString("operation", row.Operation);
            json.WriteNumber("nodes", row.Nodes);
            json.WriteNumber("seconds", Math.Round(row.Elapsed.TotalSeconds, 3));
            json.WriteNumber("requests", row.Tally.Requests);
            json.WriteNumber("items", row.Tally.Requests * row.Batch);
            json.WriteNumber("requests_per_second", Math.Round(row.PerSecond, 1));
            json.WriteNumber("items_per_second", Math.Round(row.PerSecond * row.Batch, 1));
            json.WriteStartObject("latency_ms");
            Array.ForEach(Percentiles, p =>
                Write(json, p.Name.Replace(".", "", StringComparison.Ordinal), row.Tally.Milliseconds(p.PerMille)));
            json.WriteEndObject();
            json.WriteNumber("errors", row.Tally.Errors);
            json.WriteString("first_error", row.Tally.FirstError);
        });
        json.Objects("skipped", Skipped, skipped =>
        {
            json.WriteString("model", skipped.Model);
            json.WriteString("reason", skipped.Reason.Message);
        });
        json.Strings("left_behind", LeftBehind);
    }) + "\n";

    private static string Number(double value, string format) => value.ToString(format, CultureInfo.InvariantCulture);

    private static void Write(Utf8JsonWriter json, string name, double? value)
    {
        if (value is { } number)
        {
            json.WriteNumber(name, number);
        }
        else
        {
            json.WriteNull(name);
        }
    }
}
