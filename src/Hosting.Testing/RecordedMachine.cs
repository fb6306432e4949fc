using Trefoil.Consensus.Machines;

namespace Trefoil.Hosting.Testing;

/// <summary>An instance under test. It strips an id from commands, and a position from snapshots.</summary>
internal sealed class RecordedMachine(Subject subject) : IMachine
{
    private readonly IStateMachine _machine = subject.Create();

    public int Position { get; private set; }

    /// <summary>To be checked once the round's writes have succeeded: a sole voter applies before it syncs.</summary>
    public List<Step> Steps { get; } = [];

    public Outcome Apply(ReadOnlySpan<byte> command)
    {
        var own = command[sizeof(long)..].ToArray();
        var result = _machine.Apply(own);
        Steps.Add(new(++Position, BitConverter.ToInt64(command), own, [.. result], subject.Observe(_machine)));
        return Outcome.Done(result);
    }

    public byte[] Snapshot() => [.. BitConverter.GetBytes(Position), .. _machine.Snapshot()];

    public void Restore(ReadOnlySpan<byte> snapshot)
    {
        Position = BitConverter.ToInt32(snapshot);
        _machine.Restore(snapshot[sizeof(int)..]);
        Steps.Add(new(Position, 0, null, [], subject.Observe(_machine)));
    }
}
