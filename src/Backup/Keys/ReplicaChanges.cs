using Trefoil.Backup.Models;
using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Backup.Keys;

/// <summary>Asks a shard's replicas for records that its primary lacks, for example after a full copy.</summary>
internal sealed class ReplicaChanges(IClusterLink link, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>The next records on the way to the primary's <paramref name="end"/>; null if none has them.</summary>
    public async Task<ShardStep?> ReadAsync(
        Topology topology, LogPlace after, LogPlace end, int maxBytes, CancellationToken cancellation)
    {
        var request = KeyMessages.Request();
        after.Write(request);
        end.Write(request);
        request.Varint((ulong)maxBytes);
        var replicas = topology.Nodes.Where(node => !node.IsPrimary && KeyCallNames.ShardOf(node) == after.Shard);
        foreach (var replica in replicas)
        {
            if (await TryAskAsync(replica, request, cancellation) is { IsEmpty: false } answer)
            {
                return Parse(answer, after);
            }
        }

        return null;
    }

    private static ShardStep Parse(ReadOnlyMemory<byte> answer, LogPlace after)
    {
        var reader = new ByteReader(answer.Span);
        var place = LogPlace.Read(ref reader);
        KeyMessages.RequireAnswer(!reader.Failed && place.Shard == after.Shard && place.Lsn > after.Lsn);
        return new ShardStep(place, answer[^reader.Remaining..], HasMore: true);
    }

    /// <summary>Empty if the replica is away, or of a release without this call.</summary>
    private async Task<ReadOnlyMemory<byte>> TryAskAsync(
        NodeRecord replica, ByteWriter request, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(Patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        try
        {
            return await link.AskAsync(replica, KeyCallNames.Earlier, request, either.Token);
        }
        catch (Exception error) when (error is BackupFailure or OperationCanceledException)
        {
            cancellation.ThrowIfCancellationRequested();
            return default;
        }
    }
}
