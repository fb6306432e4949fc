using Trefoil.Consensus.Machines;

namespace Trefoil.Hosting.Services;

/// <summary>The application's state machine as the core calls it; an empty one if there is none.</summary>
internal sealed class HostedMachine(IStateMachine? machine) : IMachine
{
    public IStateMachine? Machine => machine;

    public Action<Exception> Rejected { get; set; } = static _ => { };

    /// <summary>Every process rejects the same commands. Stopping instead would stop all of them, for ever.</summary>
    public Outcome Apply(ReadOnlySpan<byte> command)
    {
        if (machine is null)
        {
            throw new IOException("The Raft log has commands, and this process has no state machine. Call AddRaft.");
        }

        try
        {
            return Outcome.Done(machine.Apply(command) ?? []);
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            Rejected(error);
            return Outcome.Failed($"The state machine rejected the command: {error.Message}");
        }
    }

    public byte[] Snapshot() => machine?.Snapshot() ?? [];

    public void Restore(ReadOnlySpan<byte> snapshot)
    {
        if (machine is null && !snapshot.IsEmpty)
        {
            throw new IOException("The Raft group has a state machine, and this process has none. Call AddRaft.");
        }

        machine?.Restore(snapshot);
    }
}
