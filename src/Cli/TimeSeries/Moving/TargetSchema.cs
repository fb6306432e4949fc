using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Http;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>Reads the target's schema and adds to it. What the target has stays, and differences are told to
/// <paramref name="warn"/>. A failure throws <see cref="ImportStopped"/>.</summary>
internal sealed class TargetSchema(TsClient client, bool isDryRun, Action<string> warn, CancellationToken cancellation)
{
    private readonly HashSet<string> _created = [];

    public static string MakeDefault(string database, string policy) =>
        $"ALTER RETENTION POLICY {Quoting.Name(policy)} ON {Quoting.Name(database)} DEFAULT";

    /// <summary>The rows of a statement, or its error.</summary>
    public async Task<(List<AnswerRow> Rows, string Error)> TryAsync(string statement, string database = "")
    {
        var (answer, failure) = await client.QueryAsync(statement, database, cancellation);
        if (failure is not null)
        {
            throw new ImportStopped(failure);
        }

        if (QueryVerb.WarningsOf(answer).Contains(IncompleteAnswer.Warning))
        {
            throw new ImportStopped(CliFailure.Failed($"the target cannot be compared: {IncompleteAnswer.Refusal}"));
        }

        var rows = QueryVerb.SeriesOf(answer).SelectMany(AnswerRow.Of);
        return ([.. rows], answer.Each("results").FirstOrDefault().Said("error"));
    }

    public async Task<List<AnswerRow>> RunAsync(string statement, string database = "")
    {
        var (rows, error) = await TryAsync(statement, database);
        return error.Length == 0 ? rows : throw Refused(statement, error);
    }

    /// <summary>Null if there is no such database.</summary>
    public async Task<List<PolicyRow>?> PoliciesAsync(string database) =>
        (await FindAsync($"SHOW RETENTION POLICIES ON {Quoting.Quoted(database)}", ""))?.ConvertAll(PolicyRow.Of);

    public async Task<List<FieldKey>> FieldsAsync(MeasurementPath path)
    {
        var rows = await FindAsync($"SHOW FIELD KEYS FROM {path.Quoted}", path.Database) ?? [];
        return rows.ConvertAll(FieldKey.Of);
    }

    /// <summary>Creates a database and its default policy in one step. Returns false if it exists.</summary>
    public async Task<bool> AddDatabaseAsync(string database, PolicyRow? first)
    {
        if (await PoliciesAsync(database) is not null)
        {
            return false;
        }

        await ChangeAsync(first?.CreateWithDatabase(database) ?? $"CREATE DATABASE {Quoting.Quoted(database)}");
        _created.Add(database);
        return true;
    }

    /// <summary>Returns the policy as the target then has it.</summary>
    public async Task<PolicyRow> AddPolicyAsync(string database, PolicyRow wanted)
    {
        var policies = await PoliciesAsync(database) ?? [];
        var known = policies.Find(policy => policy.Name == wanted.Name);
        var named = $"{Quoting.Name(wanted.Name)} ON {Quoting.Name(database)}";
        if (known is null)
        {
            await ChangeAsync(wanted.CreateIn(database));
        }
        else if (known.DurationNs != wanted.DurationNs)
        {
            warn($"policy {named} exists and keeps its duration of {PolicyRow.Spell(known.DurationNs)}. "
                + $"To change that, run: ALTER RETENTION POLICY {named} {wanted.Clauses}");
        }

        var present = policies.Find(policy => policy.IsDefault);
        var wantsOtherDefault = wanted.IsDefault && present?.Name != wanted.Name;
        var mayChooseDefault = present is null || _created.Contains(database);
        if (wantsOtherDefault && mayChooseDefault)
        {
            await ChangeAsync(MakeDefault(database, wanted.Name));
        }
        else if (wantsOtherDefault)
        {
            warn($"database {Quoting.Name(database)} exists and keeps its default policy "
                + $"{Quoting.Name(present!.Name)}. To change that, run: {MakeDefault(database, wanted.Name)}");
        }

        return known ?? wanted;
    }

    /// <summary>Returns the reason if the continuous query is refused.</summary>
    public async Task<string?> AddQueryAsync(string definition)
    {
        var parsed = ParsedQuery.Parse(definition);
        if (parsed is not ParsedQuery.Parsed { Statements: [Statement.CreateContinuous create] })
        {
            return (parsed as ParsedQuery.Failed)?.Error ?? "it is not one CREATE CONTINUOUS QUERY";
        }

        var error = isDryRun ? "" : (await TryAsync(definition)).Error;
        if (error == "continuous query already exists")
        {
            warn($"continuous query {Quoting.Name(create.Name)} ON {Quoting.Name(create.Database)} exists and keeps "
                + "its other definition. To replace it, drop it and run the command again");
            return null;
        }

        return error.Length > 0 ? error : null;
    }

    private static ImportStopped Refused(string statement, string error) =>
        new(CliFailure.Failed(Screen.Safe($"the target refused {statement}: {error}.")));

    private Task ChangeAsync(string statement) => isDryRun ? Task.CompletedTask : RunAsync(statement);

    private async Task<List<AnswerRow>?> FindAsync(string statement, string database)
    {
        var (rows, error) = await TryAsync(statement, database);
        var isAbsent = error.StartsWith("database not found", StringComparison.Ordinal)
            || error.StartsWith("retention policy not found", StringComparison.Ordinal);
        if (isAbsent)
        {
            return null;
        }

        return error.Length == 0 ? rows : throw Refused(statement, error);
    }
}
