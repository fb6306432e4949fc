using Trefoil.Primitives;
using Trefoil.Replication;

namespace Trefoil.Simulator.Nodes;

/// <summary>A log decorator that forwards every call. Subclasses override the calls they intercept.</summary>
internal abstract class PassingLog(IReplicatedLog log) : IReplicatedLog, IRecoverableLog
{
    public ulong FirstLsn => log.FirstLsn;

    public ulong LastLsn => log.LastLsn;

    ulong IReplicatedLog.WrittenLsn => log.WrittenLsn;

    bool IReplicatedLog.SyncsBeforeReplies => log.SyncsBeforeReplies;

    AckMark IReplicatedLog.Mark { get => log.Mark; set => log.Mark = value; }

    public ulong DurableLsn => log.DurableLsn;

    public ulong ConsistentLsn => log.ConsistentLsn;

    public EpochHistory History => log.History;

    IRecoverableLog IReplicatedLog.Recovery => this;

    public ulong FirstStoredLsn => log.Recovery.FirstStoredLsn;

    public string? Problem => log.Recovery.Problem;

    public virtual CommitMark CommitMark => log.Recovery.CommitMark;

    public DivergedTail? Tail { get => log.Recovery.Tail; set => log.Recovery.Tail = value; }

    public string? RefusalOf(long length, long received) => log.Recovery.RefusalOf(length, received);

    public bool Prepare(ulong lsn) => log.Recovery.Prepare(lsn);

    public void Keep(LogNeeds needs) => log.Recovery.Keep(needs);

    public virtual ulong BeginStream(ulong transfer) => log.Recovery.BeginStream(transfer);

    public StreamExtent? Advance(ulong transfer, long acknowledged) => log.Recovery.Advance(transfer, acknowledged);

    public virtual void Rewind(ulong number, ulong lsn) => log.Recovery.Rewind(number, lsn);

    public LogCursor Read(LogCursor from, int maxBytes, ByteWriter target) => log.Read(from, maxBytes, target);

    public virtual ulong BeginEpoch(ClusterId cluster, ulong epoch) => log.BeginEpoch(cluster, epoch);

    void IReplicatedLog.Retain(ulong lsn) => log.Retain(lsn);

    bool IReplicatedLog.IsGathering => log.IsGathering;

    void IReplicatedLog.LimitSyncs(ulong lsn) => log.LimitSyncs(lsn);

    int IReplicatedLog.Prefetch(ReadOnlySpan<byte> framed) => log.Prefetch(framed);

    public void Follow() => log.Follow();

    public virtual bool Append(ulong lsn, ReadOnlySpan<byte> record) => log.Append(lsn, record);

    public void Commit() => log.Commit();

    public bool MakeDurable() => log.MakeDurable();

    public int ReadSnapshot(ulong transfer, long offset, int maxBytes, ByteWriter target) => log.ReadSnapshot(transfer, offset, maxBytes, target);

    public void DropSnapshot(ulong transfer) => log.DropSnapshot(transfer);

    public void Receive(ulong transfer, long offset, ReadOnlySpan<byte> part) => log.Receive(transfer, offset, part);

    public virtual void Install(ulong transfer) => log.Install(transfer);
}
