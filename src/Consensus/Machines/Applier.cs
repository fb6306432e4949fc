using Trefoil.Storage.Files;

namespace Trefoil.Consensus.Machines;

/// <summary>Makes all calls of the application's state machine, and applies each command once.</summary>
/// <remarks>It shares no mutable state with its <see cref="MachineNode"/>, so that another thread can run it.</remarks>
/// <param name="machine">The application.</param>
/// <param name="identity">The process whose outcomes it reports.</param>
/// <param name="createFile">Begins the file of a snapshot.</param>
/// <param name="background">Runs a job on a third thread, and gives its result to the node.</param>
internal sealed class Applier(
    IMachine machine, MachineIdentity identity, Func<Snapshot, RaftSnapshotWriter> createFile,
    Action<Func<MachineInput.Written>> background)
{
    private ReplicatedState _state = new();
    private ulong[] _skipped = [];
    private long _commands;

    public MachineInput.Worked Run(MachineWork work)
    {
        var done = new MachineInput.Worked(work);
        switch (work)
        {
            case MachineWork.Apply apply: Apply(apply.Entries, done); break;
            case MachineWork.Read read: read.Tokens.ForEach(machine.Read); break;
            case MachineWork.Capture capture: Capture(capture.First ?? _state); break;
            case MachineWork.Restore restore: Restore(restore, done); break;
        }

        done.Digest = _state.Digest;
        return done;
    }

    private void Apply(IReadOnlyList<Entry> entries, MachineInput.Worked done)
    {
        var before = (_commands, _state.Version);
        foreach (var entry in entries)
        {
            if (_state.Apply(entry) is not null)
            {
                Apply((MachineCommand.Batch)MachineCommand.Of(entry), done);
            }

            if (_state.Digest.Index == entry.Index)
            {
                done.Digests.Add(_state.Digest);
            }
        }

        _state.Rejected.Clear(); // Only Raft's thread needs them.
        if (before != (_commands, _state.Version))
        {
            machine.Changed(_state.Version);
        }
    }

    private void Apply(MachineCommand.Batch batch, MachineInput.Worked done)
    {
        var session = _state.Members.GetValueOrDefault(batch.Member);
        if (session is null || batch.JoinedAt != session.JoinedAt || batch.Boot < session.Boot)
        {
            return;
        }

        var isOwn = batch.Member == identity.Node.Low && batch.Boot == identity.Boot;
        session.Advance(batch.Boot, batch.Floor);
        foreach (var (sequence, command) in batch.Items)
        {
            if (sequence < session.Floor || session.Outcomes.ContainsKey(sequence))
            {
                continue;
            }

            var outcome = Apply(command.Span, done);
            session.Outcomes.Add(sequence, outcome);
            if (isOwn)
            {
                done.Own.Add((session.JoinedAt, sequence, outcome));
            }
        }
    }

    private Outcome Apply(ReadOnlySpan<byte> command, MachineInput.Worked done)
    {
        _commands++;
        if (_state.Stage == GroupStage.Level3)
        {
            return machine.Apply(command);
        }

        var number = _state.Digest.Commands + 1;
        var isSkipped = _skipped.AsSpan().BinarySearch(number) >= 0;
        var outcome = isSkipped
            ? Outcome.Failed("The state machine rejected the command on other processes.")
            : machine.Apply(command);
        _state.Digest = _state.Digest.After(_state.Index, outcome);
        if (outcome.Kind == OutcomeKind.Failed)
        {
            done.Rejected.Add(number);
            done.Error = outcome.Message;
        }

        return outcome;
    }

    private void Capture(ReplicatedState state)
    {
        var (head, digest, encoded, write) = (state.Head, state.Digest, state.Encode(), machine.Capture());
        background(() =>
        {
            using var file = createFile(head);
            file.Append(encoded);
            write(file);
            return new(head with { File = file.Finish() }, digest);
        });
    }

    private void Restore(MachineWork.Restore restore, MachineInput.Worked done)
    {
        (_state, var length) = ReplicatedState.Read(restore.Snapshot);
        _skipped = restore.Skipped;
        try
        {
            machine.Restore(restore.Snapshot.File!, length);
        }
        catch (Exception error) when (restore.MayFail && error is not (OutOfMemoryException or DiskFailure))
        {
            done.Error = error.Message;
            return;
        }

        machine.Changed(_state.Version);
        if (_state.Members.TryGetValue(identity.Node.Low, out var self) && self.Boot == identity.Boot)
        {
            done.Own.AddRange(from each in self.Outcomes orderby each.Key select (self.JoinedAt, each.Key, each.Value));
        }
    }
}
