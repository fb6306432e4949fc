namespace Trefoil.Consensus.Machines;

/// <summary>Gives fresh snapshots to exports, and to members whose state differs from the group's.</summary>
internal sealed class SnapshotLoans(MachineContext node, ApplyQueue queue, Compaction compaction)
{
    private readonly Queue<(object Token, ulong Index, TimeSpan Deadline)> _exports = [];
    private TimeSpan _patientUntil;

    public void Export(object token)
    {
        compaction.Want(node.State.Index);
        _exports.Enqueue((token, node.State.Index, node.RequestDeadline));
    }

    public void Serve(ulong member, MachineMessage.Fetch fetch)
    {
        // An older version could drop the parts of a snapshot that it does not know.
        if (node.Config.Version > fetch.Version || node.Trouble is not null)
        {
            node.Send(member, new MachineMessage.NoCopy(IsComing: false));
        }
        else if (compaction.Current is not { } snapshot || snapshot.Index < fetch.Needed)
        {
            compaction.Want(fetch.Needed);
            node.Send(member, new MachineMessage.NoCopy(IsComing: node.Raft.LeaderId != 0));
        }
        else
        {
            var transfer = new SnapshotTransfer(snapshot);
            transfer.Acknowledge(fetch.Index == snapshot.Index ? fetch.Offset : 0);
            foreach (var chunk in transfer.Chunks(member, snapshot.Term, node.Config.Raft, node.Now))
            {
                node.Send(member, new MachineMessage.Copy(chunk));
            }
        }
    }

    public void Tick()
    {
        // Writing a snapshot may take any time.
        _patientUntil = queue.IsCapturing ? node.RequestDeadline : _patientUntil;
        for (; _exports.TryPeek(out var export); _exports.Dequeue())
        {
            if (compaction.Current is { } snapshot && snapshot.Index >= export.Index)
            {
                snapshot.File!.Hold();
                node.Effects.Add(new MachineEffect.Lend(export.Token, snapshot));
            }
            else if (node.Now >= export.Deadline && node.Now >= _patientUntil)
            {
                node.Answer(export.Token, Outcome.Unknown($"The export timed out: {node.Obstacle}."));
            }
            else
            {
                break;
            }
        }
    }
}
