using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication.Migration;

/// <summary>The clocks and the I/O of a <see cref="MigrationRound"/>.</summary>
internal interface IMigrationPort
{
    /// <summary>Monotonic time, on the core's scale.</summary>
    TimeSpan Now { get; }

    /// <summary>The wall clock, in milliseconds since 1970.</summary>
    long WallMs { get; }

    /// <summary>Sends a message, which may be lost, to the address that this topology has for the receiver.</summary>
    void Send(Topology topology, NodeId from, NodeId to, MigrationMessage message);

    /// <summary>Proposes a command. If its result translates to an input, a later round must get that.</summary>
    void Propose(Func<RequestId, TopologyCommand> build, Func<CommandResult, MigrationInput?> translate);

    void Note(MigrationEvent what, string detail);

    /// <summary>Called after every round.</summary>
    void Reported(MigrationStatus status, TimeSpan now);

    /// <summary>Sees each input before the core does. The simulator plants bugs here; null drops the input.</summary>
    MigrationInput? Inspect(MigrationInput input) => input;

    /// <summary>Sees each list of effects before it is performed. The simulator plants bugs here.</summary>
    void Inspect(List<MigrationEffect> effects)
    {
    }

    /// <summary>Called after each effect. The simulator crashes processes here.</summary>
    void Performed(MigrationEffect effect)
    {
    }
}
