using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Compares the source's numbers of series, tag values and fields with the target's limits.</summary>
/// <remarks>
/// An import goes on after a finding: cold series do not count, and a repeat under higher limits sends only the rest.
/// </remarks>
internal sealed class TargetLimits(CopySession session)
{
    private const string Series = "max-series-per-database";
    private const string TagValues = "max-values-per-tag";
    private const string Fields = "max-fields-per-measurement";

    private readonly QueryStream _source = session.Source;
    private AnswerRow _limits;

    public async Task CheckAsync(List<string> databases)
    {
        var (rows, _) = await session.Schema.TryAsync("SHOW DIAGNOSTICS FOR 'config-data'");
        if (rows is not [var limits])
        {
            session.Report.Warn("the target does not tell its limits on series, so they are not checked");
            return;
        }

        _limits = limits;
        foreach (var database in databases)
        {
            try
            {
                await CheckAsync(database);
            }
            catch (QueryRefusal refusal)
            {
                session.Report.Warn(
                    $"{Quoting.Name(database)} is not checked against the target's limits: {refusal.Message}");
            }
        }
    }

    private async Task CheckAsync(string database)
    {
        var counts = await _source.RowsAsync($"SHOW SERIES CARDINALITY ON {Quoting.Quoted(database)}", database);
        var series = counts.Sum(row => row[0].GetInt64());
        Compare(Series, series, $"{Quoting.Name(database)} has about {series} series");
        foreach (var policy in await _source.PoliciesAsync(database))
        {
            var all = new MeasurementPath(database, policy.Name, "");
            var fields = await ShowAsync("FIELD KEYS", all);
            foreach (var (name, count) in fields.CountBy(row => row.Name))
            {
                Compare(Fields, count, $"{all with { Name = name }} has {count} fields");
            }

            // No tag has more values than there are series.
            if (series > LimitOf(TagValues))
            {
                await CheckTagsAsync(all);
            }
        }
    }

    private async Task CheckTagsAsync(MeasurementPath all)
    {
        foreach (var key in (await ShowAsync("TAG KEYS", all)).Select(row => $"{row[0]}").Distinct())
        {
            var counts = await ShowAsync("TAG VALUES EXACT CARDINALITY", all, $" WITH KEY = {Quoting.Quoted(key)}");
            foreach (var row in counts)
            {
                var count = row[0].GetInt64();
                Compare(TagValues, count, $"{all with { Name = row.Name }} has {count} values of {Quoting.Name(key)}");
            }
        }
    }

    private Task<List<AnswerRow>> ShowAsync(string what, MeasurementPath all, string rest = "") =>
        _source.RowsAsync($"SHOW {what} FROM {Quoting.Quoted(all.Policy)}./.*/{rest}", all.Database);

    private long LimitOf(string name) => _limits.Find(name)?.GetInt64() is > 0 and var limit ? limit : long.MaxValue;

    private void Compare(string limit, long count, string finding)
    {
        if (count <= LimitOf(limit))
        {
            return;
        }

        var unless = limit == Fields ? "" : ", unless enough of these series are cold or belong to other nodes";
        Action<string> tell = session.IsDryRun ? session.Report.Problem : session.Report.Warn;
        tell($"{finding}, and the target's {limit.Replace('-', '_')} is {LimitOf(limit)}. It will refuse points"
            + $"{unless}. Raise that setting on every node");
    }
}
