using Trefoil.Consensus.Machines;
using Trefoil.Hosting.Services;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Testing;

/// <summary>The token of a simulated request. A crash never ends it.</summary>
internal sealed class Call(Action<Outcome, Step> end)
{
    /// <summary>The state that a read saw.</summary>
    public Step? Seen { get; set; }

    public void End(Outcome outcome, Step latest) => end(outcome, Seen ?? latest);
}

/// <summary>An instance under test. It strips an id from commands, and the number of a step from snapshots.</summary>
internal sealed class RecordedMachine(Subject subject, History history, string node, bool isPrevious) : IMachine
{
    private readonly IStateMachine _machine = isPrevious ? subject.CreatePrevious!() : subject.Create();

    /// <summary>The last thing that it did.</summary>
    public Step Latest { get; private set; } = history.First;

    public int GroupVersion { get; private set; }

    public Outcome Apply(ReadOnlySpan<byte> command)
    {
        var own = command[sizeof(long)..].ToArray();
        Outcome outcome;
        try
        {
            outcome = Outcome.Done(_machine.Apply(own));
        }
        catch (Exception error) when (isPrevious && error is not OutOfMemoryException)
        {
            return Outcome.Failed(error.Message);
        }

        Latest = new(Latest, node, BitConverter.ToInt64(command), own, [.. outcome.Result], Observe());
        return outcome;
    }

    public void Read(object token) => ((Call)token).Seen = Latest;

    public Action<RaftSnapshotWriter> Capture()
    {
        var (number, write) = (history.Captured.Count, MachineSnapshots.Capture(_machine));
        history.Captured.Add(Latest);
        return file =>
        {
            file.Append(BitConverter.GetBytes(number));
            write(file);
        };
    }

    public void Restore(SnapshotData snapshot, long offset)
    {
        var number = BitConverter.ToInt32(snapshot.Read(offset, sizeof(int)).Span);
        MachineSnapshots.Restore(_machine, snapshot, offset + sizeof(int));
        Latest = new(history.Captured[number], node, 0, null, [], Observe());
    }

    public void Changed(int groupVersion) => GroupVersion = groupVersion;

    private object? Observe() => isPrevious ? Step.Unobserved : subject.Observe(_machine);
}
