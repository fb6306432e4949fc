using Trefoil.Replication;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Log;

/// <summary>Decides which WAL segments stay for other members although the snapshot covers them.</summary>
/// <remarks>For an absent member they stay while they are smaller than the keys, since a snapshot is cheaper beyond
/// that. A connected member gets more, because its copy would otherwise begin again. They never take the disk space
/// that the next snapshot needs.</remarks>
/// <param name="segmentBytes">The length of a full segment.</param>
/// <param name="keyBytes">The size of the keys in memory.</param>
/// <param name="room">Tells what is left of the disk.</param>
internal sealed class WalRetention(long segmentBytes, Func<long> keyBytes, DiskRoom room)
{
    private const int ConnectedTimesKeys = 4;
    private const int ReservedSegments = 2;

    private long _keyBytes;
    private long _lackingSegments;

    /// <summary>Looks at the keys and the disk. Call it without a lock, after a segment or snapshot has been added.</summary>
    public void Measure()
    {
        _keyBytes = keyBytes();

        // The spare bytes already leave out the next snapshot. They are the maximum until the disk is measured.
        var lacking = (ReservedSegments * segmentBytes) - room.Spare;
        _lackingSegments = lacking > 0 ? (lacking / segmentBytes) + 1 : 0;
    }

    /// <summary>The LSN before which segments are dropped now, if the snapshot covers those before <paramref name="uncovered"/>.</summary>
    public ulong DropsBefore(Wal wal, ulong uncovered, LogNeeds needs)
    {
        var covered = wal.SegmentsBefore(uncovered);
        if (covered == 0 || needs.Absent >= uncovered)
        {
            return uncovered;
        }

        var keys = _keyBytes / segmentBytes;
        var forAbsent = Math.Min(covered - wal.SegmentsBefore(needs.Absent), keys);
        var forConnected = Math.Min(covered - wal.SegmentsBefore(needs.Connected), ConnectedTimesKeys * (keys + 1));
        var kept = Math.Clamp(covered - _lackingSegments, 0, Math.Max(forAbsent, forConnected));
        _lackingSegments = Math.Max(0, _lackingSegments - (covered - kept));
        return wal.LsnAfter((int)(covered - kept));
    }
}
