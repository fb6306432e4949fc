using System.Text;
using Trefoil.Cli.Keys.Import;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries.Import;
using Trefoil.Cli.TimeSeries.Moving;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.Cli.TimeSeries.Export;

/// <summary>Writes a database's policies and points in the form of <c>influx_inspect export</c>.</summary>
internal sealed class DatabaseExport(QueryStream node, ExportChoice choice, CopyReport report)
{
    private const string Direct = "`trefoil ts import --from THIS --url OTHER` copies them exactly, to InfluxDB too";
    private const string Repeats = "some points appear twice, because a query was repeated. An import stores them once";

    private List<PolicyRow> _policies = [];
    private List<string> _chosenPolicies = [];
    private List<string> _measurements = [];

    public long Values { get; private set; }

    /// <summary>Those with exported points, counted in each policy.</summary>
    public int Measurements { get; private set; }

    /// <summary>Checks the chosen names, before anything is written.</summary>
    public async Task PrepareAsync()
    {
        Choose("database", [choice.Database], await node.NamesAsync("SHOW DATABASES"));
        if (!node.IsTrefoil)
        {
            throw new ImportStopped(CliFailure.Usage("that server is no Trefoil node. Use `influx_inspect export`."));
        }

        _policies = await node.PoliciesAsync(choice.Database);
        _chosenPolicies = Choose("policy", choice.Policies, _policies.ConvertAll(policy => policy.Name));
        _measurements =
            Choose("measurement", choice.Measurements, await node.NamesAsync("SHOW MEASUREMENTS", choice.Database));
        _chosenPolicies.Append(choice.Database).ToList().ForEach(CheckContext);
        foreach (var name in _measurements.Where(LosesBackslashInInflux))
        {
            report.Warn($"InfluxDB 1.6 would take the points of measurement '{name}', but never find them again. "
                + "For it, copy them to a name without a backslash with SELECT INTO");
        }
    }

    public async Task WriteAsync(Stream output)
    {
        ValueTask SayAsync(string text) => output.WriteAsync(Encoding.UTF8.GetBytes(text));
        await SayAsync($"# DDL\n{string.Join('\n', Definitions())}\n# DML\n");
        foreach (var policy in _chosenPolicies)
        {
            await SayAsync($"# CONTEXT-DATABASE:{choice.Database}\n# CONTEXT-RETENTION-POLICY:{policy}\n");
            foreach (var measurement in _measurements)
            {
                await WriteAsync(new(choice.Database, policy, measurement), output);
            }
        }

        await output.FlushAsync();
    }

    private static List<string> Choose(string kind, string[] chosen, List<string> all)
    {
        if (chosen.Except(all).FirstOrDefault() is { } unknown)
        {
            var known = all.Count == 0 ? "There are none" : $"Choose from: {string.Join(", ", all.Take(20))}";
            throw new ImportStopped(
                CliFailure.Usage($"there is no {kind} '{unknown}'. {known}{(all.Count > 20 ? ", ..." : ".")}"));
        }

        return chosen.Length > 0 ? [.. chosen.Distinct()] : all;
    }

    /// <summary>It removes escapes from a measurement twice.</summary>
    private static bool LosesBackslashInInflux(string name) =>
        ", \"=".Any(special => name.Contains($"\\{special}", StringComparison.Ordinal));

    /// <summary>The comments that name a database and a policy have no quotes.</summary>
    private void CheckContext(string name)
    {
        if (name != name.Trim() || name.Any(char.IsControl))
        {
            throw new ImportStopped(CliFailure.Failed(
                $"an export cannot name '{name}', whose points would be imported under another name. {Direct}."));
        }

        if (name.Contains(':', StringComparison.Ordinal))
        {
            report.Warn($"`influx -import` cuts the name '{name}' at its colon, and so misplaces its points. {Direct}");
        }
    }

    private IEnumerable<string> Definitions()
    {
        var first = _policies.Find(policy => policy.IsDefault) ?? _policies.FirstOrDefault();
        var create = first?.CreateWithDatabase(choice.Database) ?? $"CREATE DATABASE {Quoting.Quoted(choice.Database)}";
        return _policies.Where(policy => policy != first && _chosenPolicies.Contains(policy.Name))
            .Select(policy => policy.CreateIn(choice.Database))
            .Prepend(create);
    }

    private async Task WriteAsync(MeasurementPath path, Stream output)
    {
        report.Counting(path);
        var fields = await new SourceFields(node, path, report).AllAsync();
        var reader = new MeasurementReader(node, path, StoredField.AtSource(fields));
        var rows = new RowWriter(path, fields, new Lines(path, output, report), report);
        var (totals, before) = (await reader.CountAsync(choice.Period), Values);
        report.Begin(path, totals.Values, new(path.Database, path.Policy));
        await WritePeriodAsync(choice.Period, totals);
        Measurements += Values > before ? 1 : 0;

        async Task WritePeriodAsync(Period period, FieldTotals counted)
        {
            var parts = await reader.SplitAsync(period, counted.Points);
            if (parts.Count == 0 && counted.Values > 0)
            {
                Values += await reader.ReadAsync(period, rows.WriteAsync, () => report.Warn(Repeats));
            }

            foreach (var part in parts)
            {
                await WritePeriodAsync(part, await reader.CountAsync(part));
            }
        }
    }

    /// <summary>The lines of one measurement.</summary>
    private sealed class Lines(MeasurementPath path, Stream output, CopyReport report) : IPointTarget
    {
        private const int MostRefusalsShown = 5;

        private int _refusals;
        private bool _hasWarned;

        public Task AddAsync(ReadOnlySpan<byte> point)
        {
            if (!_hasWarned && point.Contains((byte)'\n'))
            {
                _hasWarned = true;
                report.Warn($"{path} has strings with line breaks, which `influx -import` changes. {Direct}");
            }

            try
            {
                output.Write(point);
                output.WriteByte((byte)'\n');
                return Task.CompletedTask;
            }
            catch (IOException error)
            {
                // The reader of the node's answer would take an IOException for a lost connection.
                throw new ImportStopped(CliFailure.Failed($"{error.Message.TrimEnd('.')}."));
            }
        }

        public void Refuse(string why)
        {
            if (++_refusals <= MostRefusalsShown)
            {
                report.Problem($"{path}: {why}");
            }
        }
    }
}
