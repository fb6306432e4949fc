namespace Trefoil.Hosting;

/// <summary>State that every process keeps the same by applying the same commands in the same order.</summary>
/// <remarks>All calls come from one thread, so they need no locks. This process's requests wait for a slow one, but
/// Raft does not. For a large state, implement <see cref="IStreamingStateMachine"/>.</remarks>
public interface IStateMachine
{
    /// <summary>Applies one command, and returns the result for its proposer. Do not change that array later.</summary>
    /// <remarks>It must depend only on the state and the command, and have no other effect: a restart applies commands
    /// again. To reject a command, throw before changing anything.</remarks>
    byte[] Apply(ReadOnlySpan<byte> command);

    /// <summary>Encodes the whole state.</summary>
    byte[] Snapshot();

    /// <summary>Replaces the whole state with what <see cref="Snapshot"/> returned, on any process.</summary>
    void Restore(ReadOnlySpan<byte> snapshot);
}
