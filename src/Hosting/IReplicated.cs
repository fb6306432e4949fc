namespace Trefoil.Hosting;

/// <summary>The replicated state machine, from any process. Thread-safe.</summary>
public interface IReplicated<out TMachine>
    where TMachine : IStateMachine
{
    /// <summary>Whether this process led the group a moment ago. Only a leader service may act on that.</summary>
    bool IsLeader { get; }

    /// <summary>Commits a command of at most 1 MiB, and returns its result. It is applied at most once.</summary>
    /// <exception cref="TimeoutException">The command may still be applied, as it may after a cancellation.</exception>
    /// <exception cref="InvalidOperationException">It was refused, or the state machine rejected it.</exception>
    Task<byte[]> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default);

    /// <summary>A linearizable read: the state includes every proposal that has completed, on any process.</summary>
    /// <param name="read">Runs on the state machine's thread. It must not change the state, or return a part of it
    /// that later commands change.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="TimeoutException">No leader confirmed the read in time.</exception>
    Task<TResult> ReadAsync<TResult>(Func<TMachine, TResult> read, CancellationToken cancellationToken = default);

    /// <summary>Removes this process from the Raft group, before it stops for good. A restart joins again.</summary>
    /// <exception cref="TimeoutException">No leader confirmed it in time.</exception>
    /// <exception cref="InvalidOperationException">This is the last member.</exception>
    Task LeaveAsync(CancellationToken cancellationToken = default);
}
