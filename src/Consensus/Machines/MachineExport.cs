using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Consensus.Machines;

/// <summary>Turns the files of a stopped node into one snapshot, and a snapshot into the files of a new group.</summary>
internal static class MachineExport
{
    /// <summary>Applies the whole log, because an entry may have been answered before this node knew that.</summary>
    /// <exception cref="InvalidOperationException">The state machine has other outcomes than the group had.</exception>
    public static Snapshot Export(MachineStart start, IMachine machine, SnapshotFolder target, bool acceptsDifference)
    {
        var snapshot = start.Snapshot ?? throw new IOException("Its process never got the state. Use another one's.");
        var state = start.State;
        foreach (var entry in start.Restore.Entries)
        {
            state.Apply(entry);
        }

        Snapshot? written = null;
        var applier = new Applier(
            machine, start.Identity, head => target.Create(RaftStorageFormat.ToStored(head)),
            write => written = write().Snapshot);
        var difference = Replay([]) is null ? null : Replay([.. state.Rejected]);
        if (difference is not null && !acceptsDifference)
        {
            throw new InvalidOperationException(
                $"Nothing was exported, because {difference}. Use the version of the state machine that the group ran.");
        }

        applier.Run(new MachineWork.Capture(null));
        target.Publish(written!.File!);
        return written;

        string? Replay(ulong[] skipped)
        {
            var check = new OutcomeCheck();
            check.Take(applier.Run(new MachineWork.Restore(snapshot, skipped)));
            foreach (var entry in start.Files.ReadAll(snapshot.Index + 1, state.Index))
            {
                check.Take(applier.Run(new MachineWork.Apply([entry], 0)));
                check.Follow(state.Verdict, isEager: false);
            }

            return check.Difference;
        }
    }

    /// <summary>Makes a new node the only voter of a new group, whose terms begin above <paramref name="term"/>.</summary>
    public static void Import(Snapshot exported, MachineStore store, MachineStart start, ulong term)
    {
        // The node corrects its address when it starts.
        var first = ReplicatedState.First(
            Math.Max(term, exported.Term + 1), GroupStage.Forming, [(start.Identity.Node.Low, new HostPort("", 0))]);
        using var file = start.Files.CreateSnapshot(first.Head);
        file.Append(first.Encode());
        exported.File!.CopyTo(file, from: ReplicatedState.Read(exported).Length);
        var write = RaftStorageFormat.FirstWrite(first.Head with { File = file.Finish() });
        store.Perform(new MachineEffect.Persist(write with { Ballot = (first.Term, 0) }));
        store.Perform(new MachineEffect.SaveIdentity(MachineStore.AsFounder(start.Identity)));
    }
}
