using Trefoil.Consensus.Machines;

namespace Trefoil.Hosting.Services;

internal sealed class Replicated<TMachine>(RaftService raft, HostedMachine hosted, ClusterMetrics metrics)
    : IReplicated<TMachine>
    where TMachine : IStateMachine
{
    public bool IsLeader => raft.Status.IsLeader;

    public Task<byte[]> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(command.Length, MachineConfig.MaxCommandBytes, nameof(command));
        var request = new Request<byte[]>(static result => [.. result]);
        metrics.Time(request.Task);
        return AskAsync(request, new MachineInput.Propose(request, command.ToArray()), cancellationToken);
    }

    public Task<TResult> ReadAsync<TResult>(Func<TMachine, TResult> read, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(read);
        var request = new Request<TResult>(_ => read((TMachine)hosted.Machine!));
        return AskAsync(request, new MachineInput.Read(request), cancellationToken);
    }

    public Task LeaveAsync(CancellationToken cancellationToken = default)
    {
        var request = new Request<bool>(static _ => true);
        return AskAsync(request, new MachineInput.Leave(request), cancellationToken);
    }

    private Task<T> AskAsync<T>(Request<T> request, MachineInput.Request input, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(cancellation);
        }

        raft.Ask(input);
        return request.Task.WaitAsync(cancellation);
    }
}
