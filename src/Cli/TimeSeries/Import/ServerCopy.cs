using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>Walks the source's databases, policies, measurements and continuous queries.</summary>
internal sealed class ServerCopy(CopySession session)
{
    private const string Statistics = "_internal";

    private readonly QueryStream _source = session.Source;
    private readonly CopyReport _report = session.Report;

    /// <summary>Copies the <paramref name="chosen"/> databases, or all if there are none.</summary>
    public async Task RunAsync(string[] chosen)
    {
        // A wrong address fails at once. Only a node that has answered is waited for.
        await session.Schema.RunAsync("SHOW DATABASES");
        session.TargetReads.HasAnswered = true;
        session.Target.OnOutage = () => _report.Warn("the target is unavailable; retrying for up to two minutes");

        var databases = await ChooseAsync(chosen);
        await TellWhatStaysAsync(databases);
        await new TargetLimits(session).CheckAsync(databases);
        foreach (var database in databases)
        {
            await CopyDatabaseAsync(database);
        }

        // These come last, so that they do not aggregate half of the points.
        await CopyQueriesAsync(databases);
    }

    private async Task<List<string>> ChooseAsync(string[] chosen)
    {
        var all = await _source.NamesAsync("SHOW DATABASES");
        if (chosen.Except(all).FirstOrDefault() is { } unknown)
        {
            throw new ImportStopped(CliFailure.Usage(
                $"the source has no database '{unknown}'. --source-db takes: {string.Join(", ", all)}."));
        }

        if (chosen.Length > 0)
        {
            return [.. chosen.Distinct()];
        }

        if (all.Remove(Statistics))
        {
            _report.Warn($"InfluxDB's own statistics are not copied. For them, pass --source-db {Statistics}");
        }

        return all;
    }

    private async Task TellWhatStaysAsync(List<string> databases)
    {
        if (await _source.NamesAsync("SHOW USERS") is { Count: > 0 } users)
        {
            _report.Warn($"users are not copied: {string.Join(", ", users)}. Create them with `trefoil user add`");
        }

        foreach (var series in await _source.SeriesAsync("SHOW SUBSCRIPTIONS"))
        {
            if (databases.Contains(series.Said("name")))
            {
                var names = string.Join(", ", series.Each("values").Select(row => row[1]));
                _report.Warn($"subscriptions of {series.Said("name")} are not copied: {names}. Trefoil has none, so "
                    + "let the writers send to their destinations");
            }
        }
    }

    private async Task CopyDatabaseAsync(string database)
    {
        var name = Quoting.Name(database);
        var policies = await _source.PoliciesAsync(database);
        var first = policies.Find(policy => policy.IsDefault);
        if (first is null)
        {
            _report.Warn($"{name} has no default policy at the source, but a new database always gets one");
        }

        await session.Schema.AddDatabaseAsync(database, first ?? policies.FirstOrDefault());
        var measurements = await _source.NamesAsync("SHOW MEASUREMENTS", database);
        var unseen = measurements.ToHashSet();
        foreach (var policy in policies)
        {
            unseen.ExceptWith(await CopyPolicyAsync(database, policy, measurements));
        }

        if (unseen.Count > 0 && unseen.Count == measurements.Count)
        {
            _report.Problem($"none of the measurements of {name} was found in the source's shards. Check that --from "
                + "is an InfluxDB 1.x, or choose the other databases with --source-db");
            return;
        }

        foreach (var measurement in unseen)
        {
            var named = $"measurement {Quoting.Name(measurement)} in {name}";
            if (measurement.Contains(RowWriter.Replacement, StringComparison.Ordinal))
            {
                _report.Problem($"{named} is not copied: {RowWriter.NotUtf8}");
                continue;
            }

            _report.Problem($"the source lists {named}, but its queries find no field to copy. If it has points, load "
                + "an export with `trefoil ts write`. If it has none, drop it at the source");
        }
    }

    /// <summary>A node's shards are no periods, and each of its fields has one type.</summary>
    private async Task<List<ShardPeriod>> ShardsAsync(string database, string policy)
    {
        if (_source.IsTrefoil)
        {
            return [new(Period.All, HasOverlap: false)];
        }

        var groups = await _source.RowsAsync("SHOW SHARD GROUPS");
        return ShardPeriod.Of(
            groups.Where(row => $"{row["database"]}" == database && $"{row["retention_policy"]}" == policy));
    }

    /// <summary>Returns the measurements that the policy has.</summary>
    private async Task<List<string>> CopyPolicyAsync(string database, PolicyRow policy, List<string> measurements)
    {
        if (policy.HasWriteLimits)
        {
            _report.Warn($"the FUTURE LIMIT and PAST LIMIT of policy {Quoting.Name(policy.Name)} ON "
                + $"{Quoting.Name(database)} are not copied. Trefoil takes points of any time that the policy keeps");
        }

        var shards = await ShardsAsync(database, policy.Name);
        var stored = await session.Schema.AddPolicyAsync(database, policy);
        var counts = new PolicyCounts(database, policy.Name);
        session.Result.Policies.Add(counts);
        var seen = new List<string>();
        foreach (var measurement in measurements)
        {
            var path = new MeasurementPath(database, policy.Name, measurement);
            try
            {
                if (await new MeasurementCopy(session, path, policy, stored, counts).RunAsync(shards))
                {
                    seen.Add(measurement);
                }
            }
            catch (QueryRefusal refusal)
            {
                seen.Add(measurement);
                _report.Problem($"{path} is neither fully copied nor counted: {refusal.Message}. If that happens "
                    + "again, load an export with `trefoil ts write`");
            }
        }

        return seen;
    }

    private async Task CopyQueriesAsync(List<string> databases)
    {
        var all = await _source.SeriesAsync("SHOW CONTINUOUS QUERIES");
        var chosen = all.Where(series => databases.Contains(series.Said("name")));
        foreach (var row in chosen.SelectMany(series => series.Each("values")))
        {
            if (await session.Schema.AddQueryAsync($"{row[1]}") is { } refusal)
            {
                _report.Problem($"a continuous query is not copied: {refusal}. Correct or drop it: {row[1]}");
            }
            else
            {
                session.Result.ContinuousQueries++;
            }
        }
    }
}
