using Trefoil.Replication;

namespace Trefoil.Unit.Replication;

/// <content>Streamed snapshots and rewinds. No records are fetched from the disk.</content>
internal sealed partial class ModelLog : IRecoverableLog
{
    IRecoverableLog IReplicatedLog.Recovery => this;

    public ulong FirstStoredLsn => ulong.MaxValue;

    public string? Problem => null;

    public CommitMark CommitMark { get; private set; }

    public DivergedTail? Tail { get; set; }

    public string? RefusalOf(long length, long received) => null;

    public bool Prepare(ulong lsn) => true;

    public void Keep(LogNeeds needs) => CommitMark = needs.Commit == default ? CommitMark : needs.Commit;

    public ulong BeginStream(ulong transfer)
    {
        var slots = new Register[registers];
        _slots.AsSpan(0, registers / 2).CopyTo(slots);
        _jobs.Add(new Job(transfer, IsInstall: false, slots, LastLsn, History));
        return LastLsn;
    }

    /// <summary>Nothing is available before the world has finished the job.</summary>
    public StreamExtent? Advance(ulong transfer, long acknowledged) =>
        _snapshots.Find(snapshot => snapshot.Transfer == transfer).Bytes is { } bytes ? new(bytes.Length, bytes.Length)
        : _jobs.Exists(job => !job.IsInstall && job.Transfer == transfer) ? new(0, 1)
        : null;

    public void Rewind(ulong number, ulong lsn) =>
        _jobs.Add(new Job(number, IsInstall: true, [], lsn, EpochHistory.Empty) { IsRewind = true });

    private bool CutAfter(ulong lsn)
    {
        if (lsn < Math.Max(_base, ConsistentLsn))
        {
            return false;
        }

        _records.RemoveRange((int)(lsn - _base), _records.Count - (int)(lsn - _base));
        (DurableLsn, FirstLsn) = (Math.Min(DurableLsn, lsn), Math.Min(FirstLsn, lsn + 1));
        Replay();
        return true;
    }
}
