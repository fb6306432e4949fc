namespace Trefoil.Replication.Migration;

/// <summary>One side's current proposal, retried until the topology shows an outcome or it is replaced.</summary>
/// <remarks>Proposals cannot be withdrawn and may commit later in any order. At most one kind takes effect.</remarks>
internal sealed class PendingProposal
{
    private TimeSpan _nextAt;
    private TimeSpan _since;

    /// <summary>The latest proposal; null if none is pending.</summary>
    public MigrationProposal? Proposal { get; private set; }

    /// <summary>The token of the latest submission.</summary>
    public ulong Token { get; private set; }

    public TimeSpan NextAt => Proposal is null ? TimeSpan.MaxValue : _nextAt;

    public void Drop() => Proposal = null;

    /// <summary>Sets the wanted proposal; true if it should be submitted now.</summary>
    public bool Is(MigrationProposal wanted, TimeSpan now)
    {
        if (Proposal is { } before && before.GetType() == wanted.GetType())
        {
            return now >= _nextAt;
        }

        (Proposal, _since) = (wanted, now);
        return true;
    }

    /// <summary>Records a submission and schedules its retry.</summary>
    public void Proposed(ulong token, TimeSpan now, TimeSpan retry) => (Token, _nextAt) = (token, now + retry);

    /// <summary>Backs off after a refusal. The delay grows with the proposal's age, up to the usual retry.</summary>
    public void Refused(TimeSpan now, TimeSpan pause, TimeSpan retry)
    {
        var grown = pause + ((now - _since) / 4);
        _nextAt = now + (grown < retry ? grown : retry);
    }
}
