using System.Numerics;
using Trefoil.Backup.Models;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Backup.Points;

/// <summary>Backs up and restores time series.</summary>
/// <remarks>
/// The part <c>schema</c> has the <see cref="PointLayout"/> as its note and one <see cref="SchemaRecord"/> in each
/// record, both as a <see cref="BackupMessage"/>. The other parts hold <see cref="SeriesRecord"/>s, and the archive
/// holds <see cref="ChangeRecord"/>s. A restore resolves overwrites and deletions by their versions here, and writes
/// each remaining value once, as a client would.
/// </remarks>
internal sealed class PointBackup(IClusterLink link, TimeProvider time) : IModelBackup, ILoggedModel
{
    private const int FieldsPerCall = 1000;

    /// <summary>A chunk with so many values ends with its measurement, so that a merge reads little else.</summary>
    private const long LeastCutValues = 1 << 14;

    /// <summary>A larger store has larger chunks, because each is an object and an entry of the manifest.</summary>
    private const long MostCuts = 1 << 15;

    private readonly PointNodes _nodes = new(link, time);
    private List<SchemaRecord.KeepQuery> _restoredQueries = [];

    public string Name => "timeseries";

    private long NowNs => time.GetUtcNow().ToUnixTimeMilliseconds() * 1_000_000;

    public static BackupFailure Unreadable(string what) =>
        new($"{what} has a format of time series that this version does not know. Use a newer trefoil.");

    public async Task<bool> IsOnAsync(CancellationToken cancellation)
    {
        try
        {
            await PointScan.BeginAsync(_nodes, NowNs, cancellation);
            return true;
        }
        catch (BackupFailure failure) when (PointNodes.IsOff(failure))
        {
            return false;
        }
    }

    /// <summary>A database counts even without points, since its retention policies would apply to the restored ones.</summary>
    public async Task<bool> HasDataAsync(CancellationToken cancellation) =>
        (await _nodes.SchemaAsync(cancellation)).Databases().Count > 0;

    public async Task ExportAsync(ISnapshotWriter snapshot, CancellationToken cancellation)
    {
        // Progress from before the scan, which may miss what continuous queries write meanwhile.
        var (beganNs, before) = (NowNs, (await _nodes.SchemaAsync(cancellation)).Queries.ToList());
        var scan = await PointScan.BeginAsync(_nodes, NowNs, cancellation);
        await scan.FetchSumsAsync(cancellation);
        var cutValues = (long)BitOperations.RoundUpToPowerOf2((ulong)Math.Max(LeastCutValues, scan.Values / MostCuts));
        await scan.ReadAsync(
            (number, pages, ended) => ExportAsync(snapshot.Begin(scan.Layout.NameOf(number)), pages, cutValues, ended),
            (number, sum) => snapshot.TryReuse(scan.Layout.NameOf(number), NoteOf(sum)),
            cancellation);

        // Last, so that it has the database and the type of every value that was read.
        var schema = await _nodes.SchemaAsync(cancellation);
        await using var last = snapshot.Begin(StoredPoints.SchemaPart);
        foreach (var newest in schema.Records)
        {
            var record = newest is SchemaRecord.KeepQuery query
                ? before.Find(old => SchemaKey.Of(old) == SchemaKey.Of(query) && old.At == query.At)
                    ?? query with { DoneNs = Math.Min(query.DoneNs, beganNs) }
                : newest;
            await last.AddAsync(
                BackupMessage.Write(writer => BackupMessage.WriteSchema(writer, [record])), 0, cancellation);
        }

        await last.CompleteAsync(BackupMessage.Write(scan.Layout.Write), cancellation);
    }

    public Task<ChangeBatch> ReadChangesAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation) =>
        PointChanges.ReadAsync(_nodes, cursor, cancellation);

    public IEnumerable<Storage.Files.StoredLog> LogsIn(ReadOnlyMemory<byte> cursor) => PointChanges.Parse(cursor).Logs;

    public async Task<ModelDigest> RestoreAsync(IRestoreSource source, CancellationToken cancellation)
    {
        var points = await PointsAtTime.OpenAsync(source, database: null, cancellation);
        var digest = new PointDigest(points.Schema, source.HorizonMs);
        await RestoreSchemaAsync(points.Schema, points.Visible.Fields, cancellation);
        await using var sender = new PointSender(_nodes, source.Restored, cancellation);
        await foreach (var (record, policy) in points.ReadAsync(cancellation))
        {
            digest.Add(record, policy);
            var cutoffNs = Expiry.CutoffOf(policy.DurationNs, NowNs);
            if (record.Times.FirstNs < cutoffNs)
            {
                record.Values.RemoveAll(value => value.TimeNs < cutoffNs);
            }

            await sender.AddAsync(record);
        }

        await sender.FlushAsync();
        _restoredQueries = [.. points.Schema.Queries];
        return digest.Value;
    }

    public Task ActivateAsync(CancellationToken cancellation) =>
        _nodes.CreateQueriesAsync(_restoredQueries, cancellation);

    public async Task<ModelDigest> DigestAsync(long horizonMs, CancellationToken cancellation)
    {
        var schema = await _nodes.SchemaAsync(cancellation);
        var (visible, digest, gate) = (new VisiblePoints(schema), new PointDigest(schema, horizonMs), new Lock());
        var scan = await PointScan.BeginAsync(_nodes, NowNs, cancellation);
        await scan.ReadAsync(
            async (_, pages, _) =>
            {
                var record = new SeriesRecord();
                await foreach (var page in pages)
                {
                    foreach (var (bytes, _) in page.Records)
                    {
                        Add(record.TryRead(bytes) ? record : throw Unreadable("A node's answer"));
                    }
                }
            },
            tryReuse: static (_, _) => false,
            cancellation);
        return digest.Value;

        void Add(SeriesRecord record)
        {
            lock (gate)
            {
                if (visible.Filter(record) is { } policy)
                {
                    digest.Add(record, policy);
                }
            }
        }
    }

    private static async Task ExportAsync(
        IPartWriter part, IAsyncEnumerable<ExportPage> pages, long cutValues, CancellationToken cancellation)
    {
        await using var ending = part;
        var (read, sum, cutAt) = (new SeriesRecord(), default(DigestSum), 0L);
        await foreach (var page in pages)
        {
            foreach (var (record, points) in page.Records)
            {
                var before = read.Name;
                var name = read.TryRead(record) ? read.Name : throw Unreadable("A node's answer");
                if (sum.Count - cutAt >= cutValues
                    && (name.Database != before.Database || !name.Measurement.SequenceEqual(before.Measurement)))
                {
                    await part.CutAsync(cancellation);
                    cutAt = sum.Count;
                }

                sum.Add(read.Sum());
                part.Describe(name.Database, name.Measurement);
                await part.AddAsync(record, points, cancellation);
            }
        }

        await part.CompleteAsync(NoteOf(sum), cancellation);
    }

    /// <summary>A part's note is computed from its own records, so it is right even if points change while it is read.</summary>
    private static ReadOnlyMemory<byte> NoteOf(DigestSum sum) => BackupMessage.Write(writer =>
    {
        writer.UInt64(sum.Digest);
        writer.Varint((ulong)sum.Count);
    });

    private async Task RestoreSchemaAsync(
        MergedSchema schema, IEnumerable<SchemaRecord> fields, CancellationToken cancellation)
    {
        _nodes.Forget();
        foreach (var database in schema.Databases())
        {
            await _nodes.RestoreAsync("database", BackupMessage.Write(database.Write), cancellation);
        }

        foreach (var some in fields.Chunk(FieldsPerCall))
        {
            await _nodes.RestoreAsync(
                "fields", BackupMessage.Write(writer => BackupMessage.WriteSchema(writer, some)), cancellation);
        }
    }
}
