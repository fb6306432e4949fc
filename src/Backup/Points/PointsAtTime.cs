using System.Runtime.CompilerServices;
using Trefoil.Backup.Models;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Model;

namespace Trefoil.Backup.Points;

/// <summary>The schema and the points that a backup and its archive add up to at the restore point.</summary>
internal sealed class PointsAtTime(IRestoreSource source, PointLayout layout, MergedSchema schema, ChangeSorter changes)
{
    public MergedSchema Schema => schema;

    public VisiblePoints Visible { get; } = new(schema);

    /// <summary>Reads the archive. With a <paramref name="database"/>, it leaves out the writes to others.</summary>
    public static async Task<PointsAtTime> OpenAsync(
        IRestoreSource source, string? database, CancellationToken cancellation)
    {
        var (layout, schema) = await StoredPoints.ReadSchemaAsync(source, cancellation);
        var changes = new ChangeSorter(layout, source.Scratch);
        await foreach (var record in source.ReadChangesAsync(cancellation))
        {
            var change = ChangeRecord.TryRead(record) ?? throw PointBackup.Unreadable("The archive");
            if (change.AtMs < source.UntilMs || (change.AtMs == source.UntilMs && !source.EndsBeforeActs))
            {
                change.Schema.ToList().ForEach(schema.Add);
            }

            if (change.AtMs <= source.UntilMs && change.Points is { } points
                && (database ?? points.Database) == points.Database)
            {
                await changes.AddAsync(points, cancellation);
            }
        }

        return new(source, layout, schema, changes);
    }

    /// <summary>Without overwritten and deleted values. Once; a record is valid until the next is read.</summary>
    public async IAsyncEnumerable<(SeriesRecord Record, RetentionPolicy Policy)> ReadAsync(
        [EnumeratorCancellation] CancellationToken cancellation)
    {
        var stored = StoredPoints.ReadAsync(source, layout, cancellation);
        await foreach (var (_, record) in PointMerge.Of([stored, .. changes.Streams()]))
        {
            cancellation.ThrowIfCancellationRequested();
            if (Visible.Filter(record) is { } policy)
            {
                yield return (record, policy);
            }
        }
    }
}
