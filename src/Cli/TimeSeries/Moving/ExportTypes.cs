using System.Text;
using Trefoil.Cli.Input;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.Cli.TimeSeries.Moving;

/// <summary>Learns the field types of an export in a first pass, and applies a <see cref="FieldPlan"/> to each
/// measurement in the second. <paramref name="target"/> is null in a dry run, which has no node.</summary>
internal sealed class ExportTypes(TargetSchema? target, InputReport report)
{
    private readonly Dictionary<(string Database, string Policy), Dictionary<string, HashSet<FieldKey>>> _seen = [];
    private readonly Dictionary<(string Database, string Policy), Dictionary<string, FieldPlan>> _plans = [];

    public void Observe(IEnumerable<FileStep> steps, CancellationToken cancellation)
    {
        var bytes = 0L;
        foreach (var part in steps.OfType<PointPart>())
        {
            cancellation.ThrowIfCancellationRequested();
            Observe(part);
            bytes += part.Text.Length;
            report.Progress(bytes, "checked");
        }
    }

    /// <summary>The text to send, which has the same lines. Without a first pass it is the part's own.</summary>
    public async Task<ReadOnlyMemory<byte>> ApplyAsync(PointPart part)
    {
        var policy = (part.Database, part.Policy);
        if (!_plans.TryGetValue(policy, out var plans))
        {
            _plans[policy] = plans = await PlanAsync(part.Database, part.Policy);
        }

        return plans.Count == 0 ? part.Text : Rewrite(part, plans);
    }

    private static string MeasurementOf(ref LineReader reader)
    {
        _ = reader.ReadMeasurement(out var name);
        return Encoding.UTF8.GetString(name);
    }

    private static ReadOnlyMemory<byte> Rewrite(PointPart part, Dictionary<string, FieldPlan> plans)
    {
        var rewritten = new PointPart(part.Database, part.Policy, part.Precision);
        for (var reader = new LineReader(part.Text.Span); reader.Next();)
        {
            var plan = plans.GetValueOrDefault(MeasurementOf(ref reader));
            _ = reader.TryReadTime(part.Precision, 0, out _);
            var point = part.Text.Span[reader.Start..reader.End];
            rewritten.Add(plan is null ? point : plan.Apply(point), 0);
        }

        return rewritten.Text;
    }

    private void Observe(PointPart part)
    {
        _seen.TryAdd((part.Database, part.Policy), []);
        var measurements = _seen[(part.Database, part.Policy)];
        for (var reader = new LineReader(part.Text.Span); reader.Next();)
        {
            var name = MeasurementOf(ref reader);
            if (!measurements.TryGetValue(name, out var fields))
            {
                measurements[name] = fields = [];
            }

            while (reader.NextField())
            {
                fields.Add(new(Encoding.UTF8.GetString(reader.Name), reader.Kind));
            }
        }
    }

    private async Task<Dictionary<string, FieldPlan>> PlanAsync(string database, string policy)
    {
        var plans = new Dictionary<string, FieldPlan>();
        foreach (var (name, fields) in _seen.GetValueOrDefault((database, policy)) ?? [])
        {
            var path = new MeasurementPath(database, policy, name);
            var plan = new FieldPlan(fields, target is null ? [] : await target.FieldsAsync(path));
            if (plan.HasChanges)
            {
                plans[name] = plan;
            }

            foreach (var change in plan.Describe())
            {
                report.Note($"warning: {path}: {change}");
            }
        }

        return plans;
    }
}
