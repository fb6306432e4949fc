namespace Trefoil.Consensus.Machines;

/// <summary>Holds what the state machine has computed until <see cref="OutcomeCheck"/> lets it be served.</summary>
internal sealed class Answers(MachineContext node, ApplyQueue queue, Proposer proposer, Reads reads)
{
    private readonly Queue<(MachineInput.Worked Done, TimeSpan At)> _held = [];

    public string? Problem => _held.TryPeek(out var oldest) && node.IsOverdue(oldest.At)
        ? "this node waits for a majority of the voters to confirm the outcomes of its commands"
        : null;

    /// <summary>A request waits for the next entries here, or may wait for their verdict elsewhere.</summary>
    public bool IsUrgent => proposer.IsWaiting || reads.IsWaiting || !IsEager;

    private bool IsEager => node.State.CommonCode == (node.Config.Version, node.Config.Build);

    public void Take(MachineInput.Worked done)
    {
        if (!queue.Finish(done))
        {
            return;
        }

        if (done.Work is MachineWork.Restore)
        {
            _held.Clear();
            reads.Repeat();
        }

        node.Outcomes.Take(done);
        if (done.Own.Count > 0 || done.Work is MachineWork.Read)
        {
            _held.Enqueue((done, node.Now));
        }

        Release();
    }

    public void Release()
    {
        if (!queue.HasState)
        {
            return;
        }

        var before = node.Outcomes.Difference;
        node.Outcomes.Follow(node.State.Verdict, IsEager);
        if (before is null && node.Outcomes.Difference is { } difference)
        {
            node.Note($"{difference}. This process serves nothing until it has recovered", isWarning: true);
        }

        for (; _held.TryPeek(out var oldest); _held.Dequeue())
        {
            var hasTimedOut = node.Now - oldest.At >= node.Config.RequestTimeout;
            if (node.Outcomes.MayServe(oldest.Done.Digest))
            {
                Serve(oldest.Done);
            }
            else if (!hasTimedOut)
            {
                break;
            }
        }
    }

    private void Serve(MachineInput.Worked done)
    {
        foreach (var (joinedAt, sequence, outcome) in done.Own)
        {
            proposer.Finish(joinedAt, sequence, outcome);
        }

        if (done.Work is MachineWork.Read read)
        {
            reads.Finish(read.Tokens);
        }
    }
}
