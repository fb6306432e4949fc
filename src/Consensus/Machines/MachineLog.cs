using Trefoil.Primitives;
using Trefoil.Storage;

namespace Trefoil.Consensus.Machines;

/// <summary>Performs Raft's output, applies what is committed, and compacts the log.</summary>
internal sealed class MachineLog(MachineContext node, Proposer proposer, ReadIndexes indexes, LeaderLease lease)
{
    /// <summary>About what an entry takes in memory beside its data.</summary>
    private const int EntryOverhead = 128;

    private ulong _appliedTerm;
    private long _logBytes;
    private long _snapshotBytes;

    public void Restore(Snapshot snapshot)
    {
        node.State.Restore(snapshot.Data.Span);
        (_appliedTerm, _logBytes, _snapshotBytes) = (snapshot.Term, 0, snapshot.Data.Length);
        proposer.Restored();
    }

    public void Drain()
    {
        var raft = node.Raft;
        while (raft.HasReady)
        {
            var ready = raft.TakeReady();
            lease.Follow();
            Send(ready.MessagesBefore);

            // What is committed is durable on a quorum, so its answers need not wait for this node's next sync.
            if (ready.Snapshot is { } snapshot)
            {
                Restore(snapshot);
            }

            foreach (var entry in ready.Committed)
            {
                Apply(entry);
            }

            if (ready.MustSync)
            {
                node.Effects.Add(new MachineEffect.Persist(RaftStorageFormat.ToWrite(ready)));
            }

            Send(ready.MessagesAfter);
            indexes.Take(ready.Reads);
            raft.Advance();
        }

        lease.Follow();
    }

    public void Compact()
    {
        if (_logBytes < Math.Max(node.Config.CompactBytes, _snapshotBytes))
        {
            return;
        }

        var raft = node.Raft;
        var snapshot = new Snapshot(raft.AppliedIndex, _appliedTerm, raft.Configuration, node.State.Snapshot());
        raft.Compact(snapshot, (ulong)node.Config.KeepEntries);
        (_logBytes, _snapshotBytes) = (0, snapshot.Data.Length);
        node.Effects.Add(new MachineEffect.Persist(new RaftWrite
        {
            Snapshot = RaftStorageFormat.ToStored(snapshot),
            KeepFrom = raft.FirstIndex,
            Commit = raft.CommitIndex,
        }));
    }

    private void Apply(Entry entry)
    {
        (_appliedTerm, _logBytes) = (entry.Term, _logBytes + entry.Data.Length + EntryOverhead);
        if (entry.Kind is EntryKind.Configuration or EntryKind.NoOp)
        {
            return;
        }

        var command = (entry.Kind == EntryKind.Command ? MachineCommand.Decode(entry.Data) : null)
            ?? throw new UnknownFormat($"Entry {entry.Index} of the Raft log is of an unknown kind");
        node.State.Apply(entry.Index, command);
        if (command is MachineCommand.Batch batch)
        {
            proposer.Applied(batch);
        }
    }

    private void Send(IReadOnlyList<RaftMessage> messages)
    {
        foreach (var message in messages)
        {
            node.Send(message.To, new MachineMessage.Raft(message));
        }
    }
}
