namespace Trefoil.Hosting.Testing;

/// <summary>Runs a state machine on simulated nodes, with crashes, power failures, pauses and partitions.</summary>
/// <remarks>Every node must give the results of an instance that applied all commands and was never restored. A seed
/// determines the whole run, which takes no real time, threads, sockets or files.</remarks>
/// <param name="create">Makes an instance in its initial state.</param>
/// <param name="nextCommand">Draws a valid command, with no other source of randomness.</param>
public sealed class StateMachineSimulation<TMachine>(Func<TMachine> create, Func<Random, byte[]> nextCommand)
    where TMachine : IStateMachine
{
    /// <summary>Describes a state as a value or string, which must be equal on all nodes. It may also assert.</summary>
    /// <remarks>It is called after every command and restore. Without it, only results are compared.</remarks>
    public Func<TMachine, object?>? Observe { get; init; }

    /// <summary>Makes an instance of the previous version, and turns each run into a rolling deployment.</summary>
    /// <remarks>The nodes begin with it, and are upgraded one after another during the faults. It may reject commands.
    /// All that any node serves must fit one history of the new version, and all nodes must serve in the end.</remarks>
    public Func<IStateMachine>? Previous { get; init; }

    /// <summary>Draws a node's commands until its <see cref="IReplicated{T}.GroupVersion"/> is the new one.</summary>
    /// <remarks>It needs <see cref="Previous"/>. Without it, new commands are proposed from the start.</remarks>
    public Func<Random, byte[]>? PreviousCommand { get; init; }

    /// <summary>From 1 to 5. Up to three of them vote.</summary>
    public int Nodes
    {
        get;
        init => field = value is >= 1 and <= 5
            ? value
            : throw new ArgumentOutOfRangeException(nameof(Nodes), value, "Simulate 1 to 5 nodes.");
    } = 3;

    /// <summary>The simulated time with faults. About 40 commands are proposed in each second.</summary>
    public TimeSpan Duration
    {
        get;
        init
        {
            ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(value, TimeSpan.Zero, nameof(Duration));
            field = value;
        }
    } = TimeSpan.FromSeconds(30);

    /// <summary>Runs so many consecutive seeds.</summary>
    /// <exception cref="SimulationException">At the first seed that fails.</exception>
    public void Run(int seeds = 100, int firstSeed = 1)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(seeds);
        for (var i = 0; i < seeds; i++)
        {
            RunOne(unchecked(firstSeed + i), null);
        }
    }

    /// <summary>Runs one seed, and reports each fault, election and command to <paramref name="trace"/>.</summary>
    /// <exception cref="SimulationException">The seed fails.</exception>
    public void Replay(int seed, Action<string> trace)
    {
        ArgumentNullException.ThrowIfNull(trace);
        RunOne(seed, trace);
    }

    private void RunOne(int seed, Action<string>? trace)
    {
        if (PreviousCommand is not null && Previous is null)
        {
            throw new InvalidOperationException("PreviousCommand is for a rolling deployment. Set Previous too.");
        }

        var subject = new Subject(
            () => create(), nextCommand, machine => Observe?.Invoke((TMachine)machine), Previous,
            PreviousCommand ?? nextCommand);
        var world = new World(seed, trace);
        try
        {
            new Scenario(world, subject, Nodes).Run(Duration);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            throw new SimulationException(seed, world.Now, error);
        }
    }
}

/// <summary>The state machine under test.</summary>
internal sealed record Subject(
    Func<IStateMachine> Create, Func<Random, byte[]> NextCommand, Func<IStateMachine, object?> Observe,
    Func<IStateMachine>? CreatePrevious, Func<Random, byte[]> PreviousCommand)
{
    public bool IsUpgrade => CreatePrevious is not null;
}
