using System.Globalization;
using System.Text;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Clients;

/// <summary>Runs a client query on a store, with the planner and runner that <c>QueryEngine</c> uses.</summary>
internal static class PointQueries
{
    private const string Text = "SELECT count(a), sum(a), mean(b), last(b) FROM cpu, mem GROUP BY *";

    private static readonly Statement.Select Select = (Statement.Select)((ParsedQuery.Parsed)ParsedQuery.Parse(Text)).Statements[0];

    /// <summary>The store's query result for one shard.</summary>
    public static string Answer(TimeSeriesStore store, int shard)
    {
        var budget = new Budget(new QueryLimits(), CancellationToken.None);
        using var reader = store.Read(new SortedSet<int> { shard });
        var points = new StoredPoints(reader, budget);
        var plan = new Planner(points, new QueryRequest { Database = SimulatedPoints.Database }, long.MaxValue, budget).Plan(Select);
        var text = new StringBuilder();
        foreach (var (group, rows) in new SelectRunner(plan, points, budget).Run())
        {
            text.Append(CultureInfo.InvariantCulture, $"{group.Name} {string.Join(',', group.Tags)}:");
            for (var row = 0; row < rows.Count; row++)
            {
                text.Append(CultureInfo.InvariantCulture, $" {string.Join(' ', rows[row].ToArray())}");
            }

            text.AppendLine();
        }

        return text.ToString();
    }
}
