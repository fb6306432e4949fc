using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Downsampling;

/// <summary>CREATE CONTINUOUS QUERY and SHOW CONTINUOUS QUERIES.</summary>
internal static class ContinuousStatements
{
    /// <summary>Characters of a definition. It is logged and sent again with each run.</summary>
    private const int MaxLength = 64 << 10;

    /// <summary>Checks the query as a run would, and fixes the database and policy of each measurement.</summary>
    public static StoreChange Create(
        Statement.CreateContinuous create, StoreReader reader, QueryRequest request, long nowNs, Budget budget)
    {
        if (reader.Find(create.Database) is null)
        {
            throw new QueryFailure($"database not found: {create.Database}");
        }

        request = request.Database.Length > 0 ? request : request with { Database = create.Database };
        var planner = new Planner(new StoredPoints(reader, budget), request, nowNs, budget);
        var text = QueryText.Of(create with { Query = Qualified(create.Query) });
        var query = new ContinuousQuery(create);
        SelectInto.Plan(query.Over(query.Next(nowNs, query.NextDue(nowNs))!.Value), planner);
        return text.Length > MaxLength || StoredQuery.Parse(text).Problem is not null
            ? throw new QueryFailure(
                $"the continuous query is longer than {MaxLength} characters or too deeply nested to be stored")
            : new StoreChange.CreateQuery(create.Database, create.Name, text, nowNs);

        Statement.Select Qualified(Statement.Select select) => select with
        {
            Target = select.Target is null ? null : Named(select.Target),
            Sources = [.. select.Sources.Select<Source, Source>(source => source is Source.Subquery inner
                ? new Source.Subquery(Qualified(inner.Select))
                : Named((Source.Measurement)source))],
        };

        Source.Measurement Named(Source.Measurement measurement)
        {
            var database = measurement.Database.Length > 0 ? measurement.Database : request.Database;
            var policy = measurement.Policy.Length > 0 && reader.Find(database) is { } known
                ? known.Find(measurement.Policy)
                    ?? throw new QueryFailure($"retention policy not found: {database}.{measurement.Policy}")
                : planner.FindPolicy(database, "");
            return measurement with { Database = database, Policy = policy.Settings.Name };
        }
    }

    /// <summary>A series for each database that the user may see.</summary>
    public static IEnumerable<ResultSeries> Show(
        Statement.ShowContinuous show, StoreReader reader, IEnumerable<SchemaRecord.KeepQuery> all,
        QueryRequest request, long nowNs)
    {
        var queries = all.OrderBy(query => query.At).ToLookup(query => query.Database);
        foreach (var database in reader.Databases.Where(each => request.ShowsDatabase?.Invoke(each.Name) != false))
        {
            var series = new ResultSeries(database.Name, show.IsStatus
                ? ["name", "done_until", "lag", "last_run", "node", "written", "last_error"]
                : ["name", "query"]);
            foreach (var query in queries[database.Name])
            {
                series.Add(show.IsStatus ? Status(query, nowNs) : [Cell.Of(query.Name), Cell.Of(query.Text)]);
            }

            yield return series;
        }
    }

    private static Cell[] Status(SchemaRecord.KeepQuery query, long nowNs)
    {
        const long SecondNs = 1_000_000_000;
        var (parsed, last) = (StoredQuery.Parse(query.Text), query.Last);
        var lag = parsed.LagNs(query.DoneNs, nowNs) / SecondNs * SecondNs;
        var error = parsed.Problem ?? last.Error;
        Cell[] run = last.AtMs == 0
            ? [default, default, default]
            : [Cell.Of(TimeText.Format(last.AtMs * 1_000_000)), Cell.Of(last.Node), Cell.Of(last.Written)];
        return
        [
            Cell.Of(query.Name), Cell.Of(TimeText.Format(query.DoneNs)), Cell.Of(Durations.Clock(lag)), .. run,
            error.Length > 0 ? Cell.Of(error) : default,
        ];
    }
}
