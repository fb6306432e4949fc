using System.Buffers.Binary;
using System.Security.Cryptography;
using Trefoil.Backup.Models;
using Trefoil.Sharding;

namespace Trefoil.Backup.Settings;

/// <summary>Users and cluster settings. Restoring them also clears the restore mark, since it may end the login.</summary>
/// <remarks>
/// A record is the Unix time at which it was read (8 bytes, little-endian), then all <see cref="PortableSettings"/>.
/// The archive gets one whenever they differ from the last; the cursor is the SHA-256 of those.
/// </remarks>
internal sealed class SettingsBackup(IClusterLink link, TimeProvider time) : IModelBackup
{
    public string Name => "cluster";

    public Task<bool> IsOnAsync(CancellationToken cancellation) => Task.FromResult(true);

    public Task<bool> HasDataAsync(CancellationToken cancellation) => Task.FromResult(false);

    public Task<ModelDigest> DigestAsync(long horizonMs, CancellationToken cancellation) =>
        Task.FromResult<ModelDigest>(default);

    public async Task ExportAsync(ISnapshotWriter snapshot, CancellationToken cancellation)
    {
        var record = RecordOf(await link.RetryAsync(_ => link.TopologyAsync(cancellation), cancellation));
        await using var part = snapshot.Begin("settings");
        await part.AddAsync(record, items: 0, cancellation);
        await part.CompleteAsync(default, cancellation);
    }

    public async Task<ChangeBatch> ReadChangesAsync(ReadOnlyMemory<byte> cursor, CancellationToken cancellation)
    {
        var (throughMs, topology) = (time.GetUtcNow().ToUnixTimeMilliseconds(), await link.TopologyAsync(cancellation));
        var record = RecordOf(topology);
        var hash = SHA256.HashData(record.AsSpan(sizeof(long)));
        return new(cursor.Span.SequenceEqual(hash) ? [] : [record], hash, throughMs, HasMore: false)
        {
            Lineage = Lineage.Of(topology),
        };
    }

    public async Task<ModelDigest> RestoreAsync(IRestoreSource source, CancellationToken cancellation)
    {
        byte[]? newest = null;
        foreach (var part in source.Parts)
        {
            await foreach (var record in source.ReadAsync(part, cancellation))
            {
                newest = record.ToArray();
            }
        }

        await foreach (var record in source.ReadChangesAsync(cancellation))
        {
            if (TimeOf(record.Span) is var at && at <= source.UntilMs && at >= TimeOf(newest))
            {
                newest = record.ToArray();
            }
        }

        await new ClusterState(link).WriteAsync([.. Decode(newest), new(PortableSettings.RestoreKey, "")], cancellation);
        return default;
    }

    public static List<Setting> Decode(ReadOnlySpan<byte> record) =>
        (record.Length > sizeof(long) ? PortableSettings.Decode(record[sizeof(long)..]) : null) ?? throw Unreadable();

    private static BackupFailure Unreadable() =>
        new("the backup's users and settings have an unknown format. Use the version of trefoil that wrote them.");

    private static long TimeOf(ReadOnlySpan<byte> record) =>
        BinaryPrimitives.TryReadInt64LittleEndian(record, out var ms) ? ms : throw Unreadable();

    private byte[] RecordOf(Topology topology)
    {
        byte[] record = [.. new byte[sizeof(long)], .. PortableSettings.Encode(PortableSettings.Of(topology))];
        BinaryPrimitives.WriteInt64LittleEndian(record, time.GetUtcNow().ToUnixTimeMilliseconds());
        return record;
    }
}
