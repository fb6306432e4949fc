using Trefoil.Backup.Models;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.Backup.Points;

/// <summary>Follows time series. Points and schema records keep their versions, and so merge in any order.</summary>
/// <remarks>The schema goes first, so that a point whose retention policy is missing is known to be dropped.</remarks>
internal sealed class PointFollower(IClusterLink link, TimeProvider time) : IModelFollower
{
    /// <summary>A call becomes one entry of the schema log.</summary>
    private const int SchemaCallBytes = SchemaLog.MaxEntryBytes / 4;

    private readonly PointNodes _nodes = new(link, time);

    public string Name => "timeseries";

    public long ClockMs { get; private set; }

    /// <summary>Only a cluster with shards gives its points versions.</summary>
    public static async Task<bool> HasVersionsAsync(IRestoreSource source, CancellationToken cancellation) =>
        (await StoredPoints.ReadSchemaAsync(source, cancellation)).Item1.Placement is not null;

    /// <summary>Completes when a node has nothing left that is on its way to a store.</summary>
    public static Task SettleAsync(IClusterLink link, NodeRecord node, CancellationToken cancellation) =>
        link.CallAsync(node, "/v1/backup/points/settle", BackupMessage.Write(), cancellation);

    public async Task<ModelDigest> CopyAsync(IRestoreSource source, CancellationToken cancellation)
    {
        var (layout, schema) = await StoredPoints.ReadSchemaAsync(source, cancellation);
        await SendSchemaAsync(schema.Records, cancellation);
        var (visible, digest) = (new VisiblePoints(schema), new PointDigest(schema, source.HorizonMs));
        var takesGroups = (await link.TopologyAsync(cancellation)).Placement is { SplitsSeries: false };
        await using var calls = new VersionedCalls(_nodes, cancellation);
        var sender = new VersionedSender(calls, takesGroups, source.Restored);
        await foreach (var (_, record) in StoredPoints.ReadAsync(source, layout, cancellation))
        {
            if (visible.Filter(record) is { } policy)
            {
                digest.Add(record, policy);
                await sender.AddAsync(record);
            }
        }

        await sender.FlushAsync();
        await FinishAsync(calls);
        return digest.Value;
    }

    public async Task ApplyAsync(IReadOnlyList<ReadOnlyMemory<byte>> changes, CancellationToken cancellation)
    {
        var records = changes.Select(bytes => ChangeRecord.TryRead(bytes) ?? throw PointBackup.Unreadable("The archive"))
            .ToList();
        await SendSchemaAsync(records.SelectMany(record => record.Schema).Distinct(), cancellation);
        await using var calls = new VersionedCalls(_nodes, cancellation);
        foreach (var record in records)
        {
            await (record.Points is { } points ? calls.AddAsync(points) : default);
        }

        await FinishAsync(calls);
    }

    private async Task FinishAsync(VersionedCalls calls)
    {
        await calls.FlushAsync();
        ClockMs = Math.Max(ClockMs, HybridTime.Unpack(calls.Highest, NodeId.None).PhysicalMs);
    }

    /// <summary>A retention policy ends its call. So policies keep their order, and a duration takes effect even if
    /// the next record changes it again.</summary>
    private async Task SendSchemaAsync(IEnumerable<SchemaRecord> records, CancellationToken cancellation)
    {
        var (pending, one) = (new ByteWriter(), new ByteWriter());
        foreach (var record in records)
        {
            ClockMs = Math.Max(ClockMs, record.At.PhysicalMs);
            one.Clear();
            BackupMessage.WriteSchema(one, [record]);
            await (pending.Length + one.Length > SchemaCallBytes ? FlushAsync() : Task.CompletedTask);
            pending.Raw(one.Written);
            await (record is SchemaRecord.KeepPolicy ? FlushAsync() : Task.CompletedTask);
        }

        await FlushAsync();

        async Task FlushAsync()
        {
            if (pending.Length > 0)
            {
                var body = BackupMessage.Write(writer => writer.Raw(pending.Written));
                await _nodes.RestoreAsync("apply-schema", body, cancellation);
                pending.Clear();
            }
        }
    }
}
