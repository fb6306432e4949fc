namespace Trefoil.Hosting;

/// <summary>The replicated state machine, from any process. Thread-safe.</summary>
/// <remarks>Some members have a default, so that an application's test doubles need not implement them.</remarks>
public interface IReplicated<out TMachine>
    where TMachine : IStateMachine
{
    /// <summary>Whether this process led the group a moment ago. Only a leader service may act on that.</summary>
    bool IsLeader { get; }

    /// <summary>The lowest <see cref="ClusterOptions.Version"/> among the members, stopped ones included.</summary>
    /// <remarks>It is 0 until this process knows them all. A change makes <see cref="WaitAsync"/> test again.</remarks>
    int GroupVersion => 0;

    /// <summary>Commits a command of at most 1 MiB, and returns its result. It is applied at most once.</summary>
    /// <exception cref="TimeoutException">The command may still be applied, as it may after a cancellation.</exception>
    /// <exception cref="InvalidOperationException">It was refused, or the state machine rejected it.</exception>
    Task<byte[]> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default);

    /// <summary>A linearizable read: the state includes every proposal that has completed, on any process.</summary>
    /// <param name="read">Runs on the state machine's thread. It must not change the state, or return a part of it
    /// that later commands change. It may run again, and only the result that is returned is confirmed.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="TimeoutException">No leader confirmed the read in time.</exception>
    Task<TResult> ReadAsync<TResult>(Func<TMachine, TResult> read, CancellationToken cancellationToken = default);

    /// <summary>Waits, without polling and for any time, until a linearizable read finds a condition true.</summary>
    /// <param name="condition">Runs on the state machine's thread after each batch of commands, so it can miss a state
    /// that does not last. It must not change the state.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    /// <exception cref="TimeoutException">No leader confirmed a read in time.</exception>
    /// <exception cref="InvalidOperationException">This process has stopped, or left its group.</exception>
    Task WaitAsync(Func<TMachine, bool> condition, CancellationToken cancellationToken = default) =>
        throw new NotSupportedException();

    /// <summary>Writes a snapshot with every completed proposal, for <see cref="ClusterBackup.Import"/>.</summary>
    /// <param name="file">Replaced atomically.</param>
    /// <param name="cancellationToken">Stops the export, and leaves the file as it was.</param>
    /// <exception cref="TimeoutException">The group did not confirm the state in time.</exception>
    /// <exception cref="IOException">The file cannot be written.</exception>
    Task ExportAsync(string file, CancellationToken cancellationToken = default) => throw new NotSupportedException();

    /// <summary>Removes this process from the Raft group, before it stops for good. A restart joins again.</summary>
    /// <exception cref="TimeoutException">No leader confirmed it in time.</exception>
    /// <exception cref="InvalidOperationException">This is the last member.</exception>
    Task LeaveAsync(CancellationToken cancellationToken = default);
}
