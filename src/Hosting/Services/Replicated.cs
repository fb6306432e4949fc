using Trefoil.Consensus;
using Trefoil.Consensus.Machines;

namespace Trefoil.Hosting.Services;

internal sealed class Replicated<TMachine>(RaftService raft, HostedMachine hosted, ClusterMetrics metrics)
    : IReplicated<TMachine>
    where TMachine : IStateMachine
{
    public bool IsLeader => raft.Status.IsLeader;

    public int GroupVersion => hosted.GroupVersion;

    public Task<byte[]> ProposeAsync(ReadOnlyMemory<byte> command, CancellationToken cancellationToken = default)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(command.Length, MachineConfig.MaxCommandBytes, nameof(command));
        var request = new Request<byte[]> { Convert = static result => [.. result] };
        metrics.Time(request.Task);
        return AskAsync(request, new MachineInput.Propose(request, command.ToArray()), cancellationToken);
    }

    public Task<TResult> ReadAsync<TResult>(Func<TMachine, TResult> read, CancellationToken cancellationToken = default)
    {
        var request = new Request<TResult> { Read = () => read((TMachine)hosted.Machine!) };
        return AskAsync(request, new MachineInput.Read(request), cancellationToken);
    }

    public async Task WaitAsync(Func<TMachine, bool> condition, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            var watch = hosted.Watches.Add(() => condition((TMachine)hosted.Machine!));
            try
            {
                if (await ReadAsync(condition, cancellationToken).ConfigureAwait(false))
                {
                    return;
                }

                await watch.Task.WaitAsync(cancellationToken).ConfigureAwait(false);
            }
            finally
            {
                hosted.Watches.Wake(watch);
            }
        }
    }

    public async Task ExportAsync(string file, CancellationToken cancellationToken = default)
    {
        using var target = ClusterBackup.FolderOf(file, FileAccess.ReadWrite);
        await ReadAsync(static _ => true, cancellationToken).ConfigureAwait(false);

        // The request itself is cancelled, so that a file that is lent later is closed.
        var request = new Request<Snapshot>();
        using var registration = cancellationToken.Register(() => request.TrySetCanceled(cancellationToken));
        raft.Requests.Ask(new MachineInput.Export(request));
        var snapshot = await request.Task.ConfigureAwait(false);
        await Task.Factory.StartNew(Copy, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)
            .ConfigureAwait(false);

        void Copy()
        {
            using var source = snapshot.File!;
            using var copy = target.Create(RaftStorageFormat.ToStored(snapshot));
            source.CopyTo(copy, from: 0, cancellationToken.ThrowIfCancellationRequested);
            target.Publish(copy.Finish());
        }
    }

    public Task LeaveAsync(CancellationToken cancellationToken = default)
    {
        var request = new Request<bool>();
        _ = request.Task.ContinueWith(_ => hosted.Watches.WakeAll(), TaskScheduler.Default);
        return AskAsync(request, new MachineInput.Leave(request), cancellationToken);
    }

    private Task<T> AskAsync<T>(Request<T> request, MachineInput.Request input, CancellationToken cancellation)
    {
        if (cancellation.IsCancellationRequested)
        {
            return Task.FromCanceled<T>(cancellation);
        }

        raft.Requests.Ask(input);
        return request.Task.WaitAsync(cancellation);
    }
}
