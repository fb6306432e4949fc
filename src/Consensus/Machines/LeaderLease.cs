namespace Trefoil.Consensus.Machines;

/// <summary>A lease that at most one node holds at a time, for work that must run on one node.</summary>
/// <remarks>A quorum confirms each renewal, so all renewals were asked for before the next leader was elected. That
/// leader waits out one lease, and a tenth more for clock drift.</remarks>
internal sealed class LeaderLease(MachineContext node, ReadIndexes indexes, HandOver handOver)
{
    private ulong _term; // that this node leads; 0 if it does not
    private TimeSpan _mayBegin;

    /// <summary>Call it whenever the role may have changed.</summary>
    public void Follow()
    {
        var term = node.IsLeader ? node.Raft.Term : 0;
        if (term == _term)
        {
            return;
        }

        if (_term != 0)
        {
            node.Effects.Add(new MachineEffect.Lease(_term, TimeSpan.Zero));
        }

        node.Note(term == 0 ? "this node is no longer the leader" : $"this node is the leader of term {term}");
        (_term, _mayBegin) = (term, node.Now + (MachineConfig.Lease * 1.1));
    }

    /// <summary>The renewal uses the next heartbeat, so it costs no message.</summary>
    public void Renew()
    {
        var (term, until) = (_term, node.Now + MachineConfig.Lease);
        indexes.Ask(
            _ =>
            {
                var isWilling = node.TakesRequests && !handOver.IsResigning;
                if (term == _term && node.Now >= _mayBegin && isWilling)
                {
                    node.Effects.Add(new MachineEffect.Lease(term, until));
                }
            },
            isPatient: true);
    }
}
