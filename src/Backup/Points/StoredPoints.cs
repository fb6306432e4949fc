using System.Runtime.CompilerServices;
using Trefoil.Backup.Models;
using Trefoil.TimeSeries.Export;

namespace Trefoil.Backup.Points;

/// <summary>Reads the parts that <see cref="PointBackup"/> has written.</summary>
internal static class StoredPoints
{
    public const string SchemaPart = "schema";

    public static async Task<(PointLayout, MergedSchema)> ReadSchemaAsync(
        IRestoreSource source, CancellationToken cancellation)
    {
        if (source.Parts.FirstOrDefault(part => part.Name == SchemaPart) is not { } part
            || !BackupMessage.TryRead(part.Note.Span, PointLayout.Read, out var layout)
            || source.Parts.Select(each => each.Name)
                .Except(Enumerable.Range(0, layout.Shards * layout.Periods).Select(layout.NameOf)).Count() > 1)
        {
            throw PointBackup.Unreadable("The backup");
        }

        var schema = new MergedSchema();
        await foreach (var bytes in source.ReadAsync(part, cancellation))
        {
            var isRead = BackupMessage.TryRead(bytes.Span, BackupMessage.ReadSchema, out var records);
            (isRead ? records : throw PointBackup.Unreadable("The backup")).ForEach(schema.Add);
        }

        return (layout, schema);
    }

    public static async IAsyncEnumerable<PlacedRecord> ReadAsync(
        IRestoreSource source, PointLayout layout, [EnumeratorCancellation] CancellationToken cancellation)
    {
        var (parts, record) = (source.Parts.ToDictionary(part => part.Name), new SeriesRecord());
        foreach (var number in Enumerable.Range(0, layout.Shards * layout.Periods))
        {
            if (parts.TryGetValue(layout.NameOf(number), out var part))
            {
                await foreach (var bytes in source.ReadAsync(part, cancellation))
                {
                    yield return record.TryRead(bytes.Span) ? new(number, record)
                        : throw PointBackup.Unreadable($"The part {part.Name}");
                }
            }
        }
    }
}
