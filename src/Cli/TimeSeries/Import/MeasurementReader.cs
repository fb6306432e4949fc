using System.Text.Json;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Reads and counts some fields of a measurement. A period that exceeds a limit is read in halves.</summary>
internal sealed class MeasurementReader(QueryStream server, MeasurementPath path, IReadOnlyList<StoredField> fields)
{
    private const int NumbersInChunk = 20_000;
    private const int StringsInChunk = 250;
    private const string BySeries = " GROUP BY *";

    /// <summary>About the most that is read again after an interruption, or for one late point.</summary>
    private const int PiecePoints = 1_000_000;

    /// <summary>Each query opens every series, so shorter periods would cost more than they save.</summary>
    private const long ShortestPieceNs = 600 * Period.SecondNs;

    /// <summary>Null if the period has no point, or the server's limits forbid the search.</summary>
    public Task<long?> LastTimeAsync(Period period) => EdgeAsync(period, "DESC");

    /// <summary>Parts that together have a period's points; none if it is small enough to be read at once.</summary>
    public async Task<List<Period>> SplitAsync(Period period, long points)
    {
        if (points <= PiecePoints)
        {
            return [];
        }

        var used = new Period(
            await EdgeAsync(period, "ASC") ?? period.First, await LastTimeAsync(period) ?? period.Last);
        var parts = (int)Int128.Min((points + PiecePoints - 1) / PiecePoints, used.Length / ShortestPieceNs);
        return parts > 1 ? [.. used.Split(parts)] : [];
    }

    /// <summary>The numbers of values, of all series together.</summary>
    public Task<FieldTotals> CountAsync(Period period) => CountAsync(period, grouping: "");

    public Task<FieldTotals> CountBySeriesAsync(Period period) => CountAsync(period, BySeries);

    /// <summary>The hashes of all times and values, by series.</summary>
    public Task<FieldTotals> HashAsync(Period period) =>
        TotalAsync(period, part => Select(part) + BySeries, (totals, series) => totals.AddValues(series, fields));

    /// <summary>Passes on all points, and adds up the numbers of values that <paramref name="take"/> returns.</summary>
    /// <remarks>After an interruption some points come again, and <paramref name="repeats"/> is called first.</remarks>
    public async Task<long> ReadAsync(Period period, Func<JsonElement, Task<long>> take, Action? repeats = null)
    {
        var values = 0L;
        void Restart()
        {
            if (values > 0)
            {
                repeats?.Invoke();
            }

            values = 0;
        }

        try
        {
            await StreamAsync(Select(period) + BySeries, Restart, async series => values += await take(series));
        }
        catch (QueryRefusal refusal) when (refusal.MayPassInHalves(period))
        {
            Restart();
            foreach (var half in period.Split(2))
            {
                values += await ReadAsync(half, take, repeats);
            }
        }

        return values;
    }

    private async Task<long?> EdgeAsync(Period period, string order)
    {
        try
        {
            var rows = await server.RowsAsync($"{Select(period)} ORDER BY time {order} LIMIT 1", path.Database);
            return rows is [var row] ? row[0].GetInt64() : null;
        }
        catch (QueryRefusal refusal) when (refusal.MayPassInHalves(period))
        {
            return null;
        }
    }

    private Task<FieldTotals> CountAsync(Period period, string grouping) => TotalAsync(
        period, part => Select(FieldTotals.Counts(fields), part) + grouping,
        (totals, series) => totals.AddCounts(series, fields));

    private async Task<FieldTotals> TotalAsync(
        Period period, Func<Period, string> query, Action<FieldTotals, JsonElement> add)
    {
        var totals = new FieldTotals();
        if (period.IsEmpty || fields.Count == 0)
        {
            return totals;
        }

        try
        {
            await StreamAsync(query(period), totals.Clear, series =>
            {
                add(totals, series);
                return Task.CompletedTask;
            });
        }
        catch (QueryRefusal refusal) when (refusal.MayPassInHalves(period))
        {
            totals.Clear();
            foreach (var half in period.Split(2))
            {
                totals.Add(await TotalAsync(half, query, add));
            }
        }

        return totals;
    }

    private Task StreamAsync(string query, Action restart, Func<JsonElement, Task> take)
    {
        var width = fields.Sum(stored => stored.Field.Kind == ValueKind.Text ? NumbersInChunk / StringsInChunk : 1);
        return server.StreamAsync(query, path.Database, Math.Max(1, NumbersInChunk / width), restart, take);
    }

    private string Select(Period period) =>
        Select(string.Join(", ", fields.Select(stored => stored.Field.Selector)), period);

    private string Select(string columns, Period period) =>
        $"SELECT {columns} FROM {path.Quoted} WHERE {period.Condition}";
}
