using Trefoil.Cli.Input;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>Creates what the DDL and the contexts of an export name.</summary>
internal sealed class ExportSchema(TargetSchema target, InputReport report)
{
    private readonly HashSet<(string Database, string Policy)> _used = [];

    public async Task RunAsync(string statement)
    {
        switch ((ParsedQuery.Parse(statement) as ParsedQuery.Parsed)?.Statements)
        {
            case [Statement.CreateDatabase create]:
                await CreateAsync(create);
                break;
            case [Statement.WritePolicy { IsNew: true } create]:
                await target.AddPolicyAsync(create.Database, new(create.Policy, create.MakeDefault));
                break;
            case [Statement.CreateContinuous]:
                if (await target.AddQueryAsync(statement) is { } refusal)
                {
                    throw new ImportStopped(CliFailure.Failed(refusal));
                }

                break;
            default:
                await target.RunAsync(statement);
                break;
        }
    }

    /// <summary>Makes sure of a policy that is about to get points.</summary>
    public async Task UseAsync(string database, string policy)
    {
        var isNew = _used.Add((database, policy));
        if (!isNew || policy.Length == 0)
        {
            return;
        }

        var policies = await target.PoliciesAsync(database) ?? [];
        if (!policies.Exists(known => known.Name == policy))
        {
            report.Note($"creating retention policy {Quoting.Name(policy)} on {Quoting.Name(database)} "
                + "with unlimited duration");
            await target.AddPolicyAsync(database, new(new(policy, 0, 1, null), IsDefault: false));
        }
    }

    /// <summary>An export does not say which policy was the default.</summary>
    public async Task WarnOfEmptyDefaultsAsync()
    {
        foreach (var used in _used.GroupBy(use => use.Database, use => use.Policy).Where(used => !used.Contains("")))
        {
            var (fields, _) = await target.TryAsync("SHOW FIELD KEYS", used.Key);
            var present = (await target.PoliciesAsync(used.Key))?.Find(policy => policy.IsDefault);
            if (fields.Count == 0 && !used.Contains(present?.Name))
            {
                report.Note($"warning: the default policy of {Quoting.Name(used.Key)} has no points, so queries that "
                    + "name no policy find nothing. To change that, run: "
                    + TargetSchema.MakeDefault(used.Key, used.First()));
            }
        }
    }

    private async Task CreateAsync(Statement.CreateDatabase create)
    {
        var settings = create.Policy is { Name: "" }
            ? create.Policy with { Name = RetentionPolicy.DefaultName }
            : create.Policy;
        var policy = settings is null ? null : new PolicyRow(settings, IsDefault: true);
        var isNew = await target.AddDatabaseAsync(create.Name, policy);

        // influx_inspect writes WITH NAME for each policy, and no settings. Such a policy is created on use.
        var hasSettings = settings is not (null or { DurationNs: null, Replicas: null, ShardGroupDurationNs: null });
        if (!isNew && hasSettings)
        {
            await target.AddPolicyAsync(create.Name, policy!);
        }
    }
}
