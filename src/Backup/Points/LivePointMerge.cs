using System.Runtime.CompilerServices;
using System.Text;
using Trefoil.Backup.Models;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Brings a database or a measurement back into a cluster that serves. It may be repeated.</summary>
/// <remarks>Each value gets the version just above the last drop that covers it. So it outlasts that drop on every
/// copy, and loses to every value that clients have written.</remarks>
internal sealed class LivePointMerge(IClusterLink link, TimeProvider time, PointSelection selection, bool isDryRun)
{
    private readonly PointNodes _nodes = new(link, time);
    private readonly PointMergeReport _report = new();
    private readonly Dictionary<ulong, PointSender> _senders = []; // by version

    /// <summary>The archive after the restore point, for the drops that the cluster has forgotten.</summary>
    public required Func<CancellationToken, IAsyncEnumerable<ReadOnlyMemory<byte>>> ReadLaterChanges { get; init; }

    private long NowNs => time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;

    public async Task<PointMergeReport> RunAsync(IRestoreSource source, long restoredMs, CancellationToken cancellation)
    {
        var points = await PointsAtTime.OpenAsync(source, selection.Database, cancellation);
        var live = await _nodes.SchemaAsync(cancellation);
        var schema = SchemaReturn.Of(selection, points.Schema, live, _report);
        var forgotten = await ForgottenDropsAsync(live, restoredMs, cancellation);
        var drops = new PointDrops(live.Drops.Union(points.Schema.Drops).Union(forgotten));
        source.Expect(source.Parts.Sum(part => part.Items));
        await using var records = SelectedAsync(points, source.Restored, cancellation).GetAsyncEnumerator(cancellation);
        var hasPoints = await records.MoveNextAsync();
        if (!hasPoints && selection.Measurement is { } name)
        {
            throw new BackupFailure(
                $"There was no measurement {Quoting.Name(name)} at that time. Check its name, and --until.");
        }

        if (schema.IsChanged && !isDryRun)
        {
            await _nodes.RestoreAsync("merge-database", BackupMessage.Write(schema.Database.Write), cancellation);
        }

        var target = new Target(schema.Database, live);
        await (hasPoints ? WriteAsync(records, target, drops, cancellation) : Task.CompletedTask);
        if (isDryRun)
        {
            return _report;
        }

        await RequireNoNewDropAsync(live, target, cancellation);
        await _nodes.CreateQueriesAsync(schema.Queries, cancellation);
        return _report;
    }

    private static long PointsIn(SeriesRecord record) =>
        record.Group?.Rows.Count ?? record.Values.DistinctBy(value => value.TimeNs).Count();

    private async IAsyncEnumerable<Selected> SelectedAsync(
        PointsAtTime points, Action<long> progress, [EnumeratorCancellation] CancellationToken cancellation)
    {
        await foreach (var (record, policy) in points.ReadAsync(cancellation))
        {
            progress(PointsIn(record));
            var measurement = Encoding.UTF8.GetString(record.Name.Measurement);
            if (record.Name.Database == selection.Database && (selection.Measurement ?? measurement) == measurement)
            {
                yield return new(record, policy, measurement);
            }
        }
    }

    /// <summary>A backup or a standby may still know them.</summary>
    private async Task<List<SchemaRecord>> ForgottenDropsAsync(
        MergedSchema live, long restoredMs, CancellationToken cancellation)
    {
        var keptSinceMs = time.GetUtcNow().AddDays(1 - SchemaRegisters.KeptDays).ToUnixTimeMilliseconds();
        var later = new MergedSchema();
        if (restoredMs < keptSinceMs || live.Drops.Count() >= SchemaRegisters.MaxDrops)
        {
            await foreach (var record in ReadLaterChanges(cancellation))
            {
                var change = ChangeRecord.TryRead(record) ?? throw PointBackup.Unreadable("The archive");
                change.Schema.Where(each => each.IsDrop).ToList().ForEach(later.Add);
            }
        }

        return [.. later.Drops];
    }

    /// <summary>Writes the current record and all after it.</summary>
    private async Task WriteAsync(
        IAsyncEnumerator<Selected> records, Target target, PointDrops drops, CancellationToken cancellation)
    {
        try
        {
            do
            {
                var (record, then, measurement) = records.Current;
                _report.Measurements.TryAdd((then.Name, measurement), new());
                var (policy, counts) = (target.Policies[then.Name], _report.Measurements[(then.Name, measurement)]);
                RemoveExpired(record, then, policy.Settings, counts);
                RemoveMistyped(record, measurement, target, counts);
                counts.Merged += PointsIn(record);
                await (isDryRun ? Task.CompletedTask : SendAsync(record, drops.Over(policy, record), cancellation));
            }
            while (await records.MoveNextAsync());

            foreach (var sender in _senders.Values)
            {
                await sender.FlushAsync();
            }
        }
        finally
        {
            foreach (var sender in _senders.Values)
            {
                await sender.DisposeAsync();
            }
        }
    }

    private void RemoveExpired(SeriesRecord record, RetentionPolicy then, RetentionPolicy now, MergedPoints counts)
    {
        var cutoffNs = Expiry.CutoffOf(now.DurationNs, NowNs);
        if (record.Times.FirstNs >= cutoffNs)
        {
            return;
        }

        var (before, formerCutoffNs) = (PointsIn(record), Expiry.CutoffOf(then.DurationNs, NowNs));
        if (record.Values.Exists(value => value.TimeNs < cutoffNs && value.TimeNs >= formerCutoffNs))
        {
            _report.Problems.Add(
                $"The retention policy {Quoting.Name(now.Name)} keeps points for less time than it did, and would "
                + $"remove some at once. Run {PointActs.AlterStatement(selection.Target, then)}, and merge again.");
        }

        record.Values.RemoveAll(value => value.TimeNs < cutoffNs);
        counts.Expired += before - PointsIn(record);
    }

    private void RemoveMistyped(SeriesRecord record, string measurement, Target target, MergedPoints counts)
    {
        var fields = record.Group?.Rows.Columns.Select(column => column.Field)
            ?? record.Values.Select(value => value.Field).Distinct();
        foreach (var field in fields.Where(field => !target.Takes(record.Name.Policy, measurement, field)).ToList())
        {
            counts.Mistyped += record.Values.RemoveAll(value => PointValue.Compare(value.Field, field) == 0);
            _report.Problems.Add(
                $"The field {Quoting.Name(field.Name)} of {Quoting.Name(measurement)} now has another type, so its "
                + "values are left out. Merge them into another database with --into-db.");
        }
    }

    private async Task SendAsync(SeriesRecord record, IEnumerable<PointDrop> over, CancellationToken cancellation)
    {
        var (drops, times) = (over.OrderByDescending(drop => drop.Version).ToList(), record.Times);
        if (drops is [] || (drops[0].Covers(times.FirstNs) && drops[0].Covers(times.LastNs)))
        {
            await SenderOf(VersionAt(times.FirstNs)).AddAsync(record);
            return;
        }

        foreach (var values in record.Values.GroupBy(value => VersionAt(value.TimeNs)))
        {
            await SenderOf(values.Key).AddAsync(new() { Name = record.Name, Values = [.. values] });
        }

        ulong VersionAt(long timeNs) => (drops.Find(drop => drop.Covers(timeNs))?.Version ?? 0) + 1;

        PointSender SenderOf(ulong version) => _senders.TryGetValue(version, out var sender) ? sender
            : _senders[version] = new(_nodes, static _ => { }, cancellation) { Merge = (selection.Target, version) };
    }

    /// <summary>Such a drop has taken merged points too, as it does with any that came before it.</summary>
    private async Task RequireNoNewDropAsync(MergedSchema before, Target target, CancellationToken cancellation)
    {
        var added = (await _nodes.SchemaAsync(cancellation)).Drops.Except(before.Drops)
            .Where(drop => drop.Database == selection.Target).Select(PointDrops.Read);
        if (added.Any(drop => _report.Measurements.Keys.Any(each => Concerns(drop, each.Policy, each.Measurement))))
        {
            throw new BackupFailure(
                "Points of the selection were dropped or deleted during the merge, and stay so. "
                + "Run the same command again to undo that too.");
        }

        bool Concerns(PointDrop drop, string policy, string measurement) =>
            drop.IsIn(policy) && drop.Series.Has(target.Policies[policy], measurement);
    }

    /// <summary>A record of the selection, and its retention policy at the restore point.</summary>
    private readonly record struct Selected(SeriesRecord Record, RetentionPolicy Policy, string Measurement);

    /// <summary>The database that gets the points, as the cluster has it or will.</summary>
    private sealed class Target(DatabaseSettings database, MergedSchema live)
    {
        private readonly Dictionary<(string Policy, string Measurement, string Field), FieldType> _types = live.Records
            .OfType<SchemaRecord.KeepField>().Where(field => field.Database == database.Name)
            .ToDictionary(field => (field.Policy, field.Measurement, field.Field), field => field.Type);

        public Dictionary<string, Policy> Policies { get; } = database.Policies.ToDictionary(
            policy => policy.Name, policy => new Policy(0, new Database(database.Name), policy, long.MinValue));

        public bool Takes(string policy, string measurement, Field field) =>
            _types.GetValueOrDefault((policy, measurement, field.Name), field.Type) == field.Type;
    }
}
