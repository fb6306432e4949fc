namespace Trefoil.Consensus;

/// <summary>A snapshot on its way to one follower, with a limited number of unacknowledged chunks.</summary>
/// <remarks>It holds on to the snapshot it started with, so that a newer one does not mix into the bytes.</remarks>
internal sealed class SnapshotTransfer(Snapshot snapshot)
{
    private ulong _sent;

    public Snapshot Snapshot { get; } = snapshot;

    /// <summary>Bytes the follower has acknowledged: where to go on from.</summary>
    public ulong Offset { get; private set; }

    /// <summary>When the last chunk left; null if none is outstanding.</summary>
    public TimeSpan? SentAt { get; set; }

    public ulong Total => (ulong)Snapshot.Length;

    /// <summary>The follower says where it is: it may be ahead (an earlier attempt) or back at 0 (it forgot).</summary>
    public void Acknowledge(ulong offset) => Offset = Math.Min(offset, Total);

    /// <summary>Fills the window. If no chunk is outstanding, it begins at <see cref="Offset"/>.</summary>
    /// <remarks>After a loss, each later chunk of a window gets the same reply. Repeating the window for each would
    /// multiply the traffic, so only a single chunk is repeated without a timeout.</remarks>
    public List<RaftMessage.SnapshotChunk> Chunks(ulong to, ulong term, RaftConfig config, TimeSpan now)
    {
        var startsOver = SentAt is null || config.SnapshotWindow == 1;
        var end = Math.Min(Total, Offset + (ulong)(config.SnapshotWindow * config.SnapshotChunkBytes));
        _sent = startsOver ? Offset : Math.Max(_sent, Offset);
        List<RaftMessage.SnapshotChunk> chunks = [];
        while (_sent < end || (startsOver && chunks.Count == 0))
        {
            var length = Math.Min((ulong)config.SnapshotChunkBytes, Total - _sent);
            chunks.Add(new(
                config.Id, to, term, Snapshot.Index, Snapshot.Term, Snapshot.Configuration,
                _sent, Total, Snapshot.Read((long)_sent, (int)length), _sent + length == Total));
            (_sent, SentAt) = (_sent + length, now);
        }

        return chunks;
    }
}
