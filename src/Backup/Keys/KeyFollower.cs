using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Gives a standby one log of keys. The standby's primary knows which records it has applied.</summary>
internal sealed class KeyFollower(IClusterLink link, TimeProvider time) : IModelFollower
{
    private readonly KeyBackup _backup = new(link, time);

    public string Name => _backup.Name;

    public long ClockMs => 0;

    /// <summary>Only the backup of a standalone cluster has its log.</summary>
    public static bool IsStandalone(IEnumerable<string> parts) => parts.Contains(LogCopy.PartName);

    /// <summary>The position in the source's log that a copy of this backup is at.</summary>
    public static async Task<(NodeId Shard, ulong Epoch, ulong Lsn)> PositionOfAsync(
        IRestoreSource source, CancellationToken cancellation)
    {
        if (!IsStandalone(source.Parts.Select(part => part.Name)))
        {
            return (MergedLog.Shard, 0, 0);
        }

        using var plan = new RestorePlan(source);
        await plan.ReadAsync(cancellation);
        var (shard, end) = plan.OnlyShard;
        return (shard, end.Epoch, end.Lsn);
    }

    /// <summary>The end of a cluster's own log, once its primary has at least this version of the topology.</summary>
    public static Task<(NodeId Shard, ulong Epoch, ulong Lsn)> EndOfAsync(
        IClusterLink link, ulong version, CancellationToken cancellation) => link.RetryAsync(
        async topology =>
        {
            var (primary, request) = (PrimaryIn(topology), KeyMessages.Request());
            request.Varint(version);
            var answer = await link.AskAsync(primary, KeyCallNames.End, request, cancellation);
            var reader = new ByteReader(answer.Span);
            var end = (KeyCallNames.ShardOf(primary), reader.Varint(), reader.Varint());
            KeyMessages.RequireAnswer(reader.Ended);
            return end;
        },
        cancellation);

    public Task<ModelDigest> CopyAsync(IRestoreSource source, CancellationToken cancellation) =>
        _backup.RestoreAsync(source, cancellation);

    public async Task ApplyAsync(IReadOnlyList<ReadOnlyMemory<byte>> changes, CancellationToken cancellation)
    {
        var frames = new ByteWriter();
        for (var next = 0; next < changes.Count; frames.Clear())
        {
            do
            {
                frames.UInt32((uint)changes[next].Length);
                frames.Raw(changes[next++].Span);
            }
            while (next < changes.Count && frames.Length + changes[next].Length < KeyMessages.MaxRequestBytes);

            await SendChangesAsync(frames.WrittenMemory, cancellation);
        }
    }

    /// <summary>The LSN of the source's last record that the standby has.</summary>
    public Task<ulong> ReachedAsync(CancellationToken cancellation) => SendChangesAsync(frames: default, cancellation);

    /// <summary>Empty if the standby has none.</summary>
    public Task<ReadOnlyMemory<byte>> ReadCheckpointAsync(CancellationToken cancellation) =>
        SendAsync(KeyCallNames.Checkpoint, frames: default, cancellation);

    /// <summary>The standby must have all records that came before the checkpoint.</summary>
    public Task StoreCheckpointAsync(byte[] checkpoint, CancellationToken cancellation)
    {
        var frame = new ByteWriter();
        frame.UInt32((uint)checkpoint.Length);
        frame.Raw(checkpoint);
        return SendAsync(KeyCallNames.Checkpoint, frame.WrittenMemory, cancellation);
    }

    private static NodeRecord PrimaryIn(Topology topology) =>
        topology.OwnerOf(0) ?? throw new BackupFailure("The keys have no primary.") { IsTransient = true };

    private async Task<ulong> SendChangesAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellation) =>
        KeyMessages.NumberIn(await SendAsync(KeyCallNames.Apply, frames, cancellation));

    private Task<ReadOnlyMemory<byte>> SendAsync(string call, ReadOnlyMemory<byte> frames, CancellationToken cancellation) =>
        link.RetryAsync(
            async topology =>
            {
                var primary = PrimaryIn(topology);
                var request = await link.CarryAsync(primary, frames, cancellation);
                return await link.AskAsync(primary, call, request, cancellation);
            },
            cancellation);
}
