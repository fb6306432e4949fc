using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Export;

namespace Trefoil.Backup.Points;

/// <summary>Reads the changes of all nodes for the archive.</summary>
internal static class PointChanges
{
    private static readonly EqualityComparer<byte[]> SameChange = EqualityComparer<byte[]>.Create(
        static (left, right) => BodyOf(left).SequenceEqual(BodyOf(right)), static record => (int)Hash64.Of(BodyOf(record)));

    public static async Task<ChangeBatch> ReadAsync(
        PointNodes nodes, ReadOnlyMemory<byte> stored, CancellationToken cancellation)
    {
        var cursor = stored.IsEmpty ? new() : Parse(stored);
        var topology = await nodes.Link.TopologyAsync(cancellation);
        var answers = await nodes.AskAllAsync(
            topology, "backup/points/changes", node => Request(cursor.LsnOf(node)),
            static (ref reader) => (Map: OwnerMap.Read(ref reader), Page: ChangePage.Read(ref reader)), cancellation);
        var map = PointNodes.Newest(answers.Select(answer => answer.Answer.Map));
        cursor.ForgetExcept(topology.Machines.Select(node => node.Id));
        answers.ForEach(answer => cursor.Add(answer.Node.Id, answer.Answer.Page));
        if (stored.IsEmpty && !cursor.TryStart(map))
        {
            throw new BackupFailure(
                "Too few owners of a shard of points answer to begin archiving. Start the missing nodes.")
            {
                IsTransient = true,
            };
        }

        var gap = cursor.Advance(map, [.. answers.Select(answer => answer.Node.Id)]);
        var pages = answers.ConvertAll(answer => answer.Answer.Page);

        // Each owner has a copy of a change, and the earliest time counts. A copy in another batch stays, and is harmless.
        var records = pages.SelectMany(page => page.Records).OrderBy(ChangeRecord.TimeOf).Distinct(SameChange);
        return new(
            [.. records.Select(record => (ReadOnlyMemory<byte>)record)], BackupMessage.Write(cursor.Write), cursor.ThroughMs,
            pages.Exists(page => page.HasMore), gap)
        {
            IsPartial = topology.Machines.Where(topology.HasPointsOn).Except(answers.Select(answer => answer.Node)).Any(),
        };
    }

    public static PointCursor Parse(ReadOnlyMemory<byte> stored) =>
        BackupMessage.TryRead<PointCursor>(stored.Span, PointCursor.Read, out var cursor) ? cursor
            : throw PointBackup.Unreadable("The archive's position");

    private static ReadOnlySpan<byte> BodyOf(byte[]? record) =>
        record.AsSpan(Math.Min(ChangeRecord.BodyAt, record!.Length));

    private static ReadOnlyMemory<byte> Request(ulong? lsn) => BackupMessage.Write(writer =>
    {
        writer.Bool(lsn is not null);
        if (lsn is { } after)
        {
            writer.Varint(after);
        }
    });
}
