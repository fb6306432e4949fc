using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.ControlPlane;

/// <summary>Performs Raft's output, applies committed entries and snapshots, and compacts the log.</summary>
internal sealed class LogApplier(
    LocalMember local, MemberDirectory members, RaftGroup group, VoterChanges voters, LeaseGranter leases,
    Proposals proposals, ClusterLifecycle lifecycle)
{
    // Term of the last entry that Raft handed out, which a snapshot cut there needs.
    private ulong _appliedTerm;

    /// <summary>Performs each Ready in order. False if one removed this node, which then has a new log.</summary>
    public bool Drain()
    {
        while (group.Node is { HasReady: true } raft)
        {
            var ready = raft.TakeReady();
            group.Send(ready.MessagesBefore);
            if (ready.Ballot is not null || ready.Snapshot is not null || ready.Entries.Count > 0)
            {
                local.Emit(new ControlEffect.Persist(RaftStorageFormat.ToWrite(ready)));
            }

            group.Send(ready.MessagesAfter);
            if (ready.Snapshot is { } snapshot && snapshot.Index > local.Topology.Version)
            {
                var before = local.Topology;
                local.RestoreSnapshot(snapshot.Data.Span);
                proposals.OnTopologyReplaced();
                local.Note(ControlEvent.SnapshotInstalled, $"index {snapshot.Index}");
                FollowReplacement(before);
                if (raft != group.Node)
                {
                    return false;
                }
            }

            _appliedTerm = ready.Snapshot?.Term ?? _appliedTerm;
            foreach (var entry in ready.Committed)
            {
                if (!Enum.IsDefined(entry.Kind))
                {
                    throw new UnknownFormat($"Entry {entry.Index} of the Raft log is of kind {(byte)entry.Kind}");
                }

                _appliedTerm = entry.Term;
                Apply(entry.Index, entry.Kind == EntryKind.Command ? entry.Data : default);
                if (raft != group.Node)
                {
                    return false;
                }
            }

            leases.Confirm(ready.Reads);
            raft.Advance();
        }

        return true;
    }

    /// <summary>Applies one committed entry, whichever way it came; empty data only advances the version.</summary>
    public void Apply(ulong index, ReadOnlyMemory<byte> data)
    {
        if (index != local.Topology.Version + 1)
        {
            return; // Seen already by the other way. A gap cannot come from Raft, and deltas are checked before.
        }

        if (Unsupported.InEntry(data.Span, out var command) is { } what)
        {
            throw new UnknownFormat($"Entry {index} of the topology log has {what}");
        }

        local.Window.Add(new Delta(index, data.ToArray()));
        if (command is null)
        {
            local.Machine.Skip(index);
            return;
        }

        var before = local.Topology;
        var result = local.Machine.Apply(index, command);
        proposals.OnApplied(command.Request, result);
        switch (command)
        {
            case TopologyCommand.Promote promote when group.IsLeader && result is CommandResult.Done:
                leases.NotePromotion(promote.Shard);
                break;
            case TopologyCommand.AddNode join when local.Topology.Find(join.Record.Id) is not null:
                local.Emit(new ControlEffect.Admit(join.Record.Id));
                break;
            case TopologyCommand.RemoveNode removal
                when before.Find(removal.Node) is { IsHosted: false } removed:
                FollowRemoval(removed);
                break;
        }
    }

    /// <summary>Installs a newer topology that a peer sent in place of its entries.</summary>
    public void Install(TopologyMachine machine)
    {
        var before = local.Topology;
        local.ReplaceTopology(machine);
        proposals.OnTopologyReplaced();
        FollowReplacement(before);
    }

    public void Compact()
    {
        if (group.Node is not { } raft || raft.AppliedIndex != local.Topology.Version)
        {
            return;
        }

        var longest = (ulong)(local.Config.CompactEvery + local.Config.KeepEntries);
        var isLong = raft.AppliedIndex >= raft.FirstIndex + longest;
        if (!isLong && !raft.LogHasFormerSoleVoter)
        {
            return;
        }

        var snapshot = new Snapshot(raft.AppliedIndex, _appliedTerm, raft.Configuration, local.Machine.Snapshot());
        raft.Compact(snapshot, (ulong)local.Config.KeepEntries);
        local.Emit(new ControlEffect.Persist(new RaftWrite
        {
            Snapshot = RaftStorageFormat.ToStored(snapshot),
            KeepFrom = raft.FirstIndex,
            Commit = raft.CommitIndex,
        }));
    }

    private void FollowRemoval(NodeRecord removed)
    {
        Forget(removed.Id);
        if (removed.Id != local.Id)
        {
            if (group.IsLeader)
            {
                local.Send(members.AddressOf(removed), new ControlMessage.Expelled(removed.Id, local.Topology.Version));
            }

            local.Emit(new ControlEffect.Evict(removed.Id));
        }
        else if (removed.MemberId == local.Identity.MemberId)
        {
            // Another member id means the end of an earlier membership, which a replay of the log passes again.
            lifecycle.BecomeLone("removed from the cluster");
        }
    }

    /// <summary>A whole topology came instead of its entries: follows the joins and removals in between.</summary>
    private void FollowReplacement(Topology before)
    {
        var after = local.Topology;
        foreach (var gone in before.Machines.Where(node => node.Id != local.Id && after.Find(node.Id) is null))
        {
            Forget(gone.Id);
            local.Emit(new ControlEffect.Evict(gone.Id));
        }

        members.BanRemoved();
        foreach (var came in after.Machines.Where(node => before.Find(node.Id) is null))
        {
            local.Emit(new ControlEffect.Admit(came.Id));
        }

        if (after.Find(local.Id) is null && !local.HasLostTopology)
        {
            lifecycle.BecomeLone("removed from the cluster");
        }
    }

    /// <summary>A node that returns after a removal is a new member.</summary>
    private void Forget(NodeId node)
    {
        voters.Forget(node);
        members.Forget(node);
    }
}
