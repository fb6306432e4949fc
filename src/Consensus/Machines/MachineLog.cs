namespace Trefoil.Consensus.Machines;

/// <summary>Performs Raft's output, and keeps only the newest committed entries in memory.</summary>
internal sealed class MachineLog(
    MachineContext node, ApplyQueue queue, Compaction compaction, Answers answers, Proposer proposer,
    ReadIndexes indexes, LeaderLease lease)
{
    private ulong _evictNext;
    private long _newerBytes;

    /// <summary>Continues from a snapshot that Raft has.</summary>
    public void Restore(Snapshot snapshot)
    {
        compaction.Replace(snapshot);
        queue.Restore(new(snapshot, []));
    }

    public void Drain()
    {
        var raft = node.Raft;
        while (raft.HasReady)
        {
            var ready = raft.TakeReady();
            lease.Follow();
            Send(ready.MessagesBefore);
            if (ready.Snapshot is { } snapshot)
            {
                node.State = ReplicatedState.Read(snapshot).State;
                Restore(snapshot);
            }

            foreach (var entry in ready.Committed)
            {
                Commit(entry);
            }

            // What is committed is durable on a quorum, so it need not wait for this node's next sync.
            answers.Release();
            queue.Flush(answers.IsUrgent);
            if (ready.MustSync)
            {
                node.Effects.Add(new MachineEffect.Persist(RaftStorageFormat.ToWrite(ready)));
            }

            Send(ready.MessagesAfter);
            indexes.Take(ready.Reads);
            raft.Advance();
        }

        lease.Follow();
        answers.Release();
        queue.Flush(answers.IsUrgent);
    }

    /// <summary>Call it last in a round: the entries are in the files only once its effects are performed.</summary>
    public void Evict()
    {
        if (_newerBytes >= node.Config.CacheBytes)
        {
            node.Raft.Evict(_evictNext);
            (_evictNext, _newerBytes) = (node.Raft.AppliedIndex, 0);
        }
    }

    private void Commit(Entry entry)
    {
        _newerBytes += MachineConfig.SizeOf(entry);
        if (node.State.Apply(entry) == node.Id && !node.IsLeader)
        {
            proposer.Committed((MachineCommand.Batch)MachineCommand.Of(entry));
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
