using System.Text;
using Trefoil.Consensus.Machines;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Services;

/// <summary>The application's state machine as the core calls it; an empty one if there is none.</summary>
internal sealed class HostedMachine(IStateMachine? machine) : IMachine
{
    public IStateMachine? Machine => machine;

    public Action<Exception> Rejected { get; set; } = static _ => { };

    public Watches Watches { get; } = new();

    public int GroupVersion { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Differs between two compilations of the state machine's assembly, unless they are identical.</summary>
    public ulong Build => Hash64.Of(Encoding.UTF8.GetBytes(
        $"{machine?.GetType().FullName} {machine?.GetType().Module.ModuleVersionId}"));

    /// <summary>An exception is an outcome. Stopping instead could stop all processes, for ever.</summary>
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

    public void Read(object token) => ((IRequest)token).Run();

    public Action<RaftSnapshotWriter> Capture() => MachineSnapshots.Capture(machine);

    public void Restore(SnapshotData snapshot, long offset)
    {
        if (machine is not null)
        {
            MachineSnapshots.Restore(machine, snapshot, offset);
        }
        else if (offset < snapshot.Length)
        {
            throw new IOException("The Raft group has a state machine, and this process has none. Call AddRaft.");
        }
    }

    public void Changed(int groupVersion)
    {
        GroupVersion = groupVersion;
        Watches.Check();
    }
}
