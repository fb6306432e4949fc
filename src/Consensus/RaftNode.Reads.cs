namespace Trefoil.Consensus;

/// <summary>Linearizable reads without a log entry (thesis, 6.4).</summary>
internal sealed partial class RaftNode
{
    private readonly ReadQueue _reads;
    private ulong _round;

    private bool MayStartReadRound => _reads.IsHurried && Role == Role.Leader && _log.Commit >= _termStart;

    /// <summary>Asks for an index at which a read is linearizable; the answer comes in <see cref="Ready.Reads"/>.</summary>
    /// <param name="token">Given back with the answer.</param>
    /// <param name="isPatient">Whether the next heartbeat is soon enough: then this costs no message of its own.</param>
    /// <remarks>Answered after a quorum echoed a heartbeat that was sent after this call, and after an entry of this term is
    /// committed: before that the leader may not know of everything its predecessor committed.</remarks>
    public ReadIndexResult ReadIndex(ulong token, bool isPatient = false) =>
        Role != Role.Leader ? ReadIndexResult.NotLeader
        : _reads.TryAdd(token, isPatient) ? ReadIndexResult.Accepted
        : ReadIndexResult.Full;

    private void StartReadRound()
    {
        if (MayStartReadRound)
        {
            SendHeartbeats();
        }
    }

    private void ConfirmReads()
    {
        if (!_reads.IsEmpty)
        {
            _reads.Confirm(_tracker.CommittedRound, _answers);
        }
    }
}
