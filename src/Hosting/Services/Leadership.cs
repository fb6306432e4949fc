namespace Trefoil.Hosting.Services;

/// <summary>Turns the leader's lease into cancellation tokens. Thread-safe.</summary>
/// <remarks>A timer ends a lease, so it ends even while Raft's thread waits for a disk.</remarks>
internal sealed class Leadership
{
    private readonly Lock _lock = new();
    private (ulong Term, CancellationTokenSource Lease)? _held;
    private TaskCompletionSource _granted = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private int _runs;
    private Action? _idle;

    /// <summary>Extends or begins the lease of a term, or ends it if no time is left.</summary>
    public void Set(ulong term, TimeSpan left)
    {
        lock (_lock)
        {
            if (_held is { Lease.IsCancellationRequested: false } held && held.Term == term && left > TimeSpan.Zero)
            {
                held.Lease.CancelAfter(left);
                return;
            }

            _ = _held?.Lease.CancelAsync(); // The application's callbacks must not run on Raft's thread.
            _held = left > TimeSpan.Zero ? (term, new(left)) : null;
            (var granted, _granted) = (_granted, new(TaskCreationOptions.RunContinuationsAsynchronously));
            granted.SetResult();
        }
    }

    /// <summary>Ends the lease, and calls back once all runs have ended.</summary>
    public void Resign(Action idle)
    {
        lock (_lock)
        {
            Set(0, TimeSpan.Zero);
            _idle = idle;
            ReportIdle();
        }
    }

    public void EndRun()
    {
        lock (_lock)
        {
            _runs--;
            ReportIdle();
        }
    }

    /// <summary>Waits until this process holds the lease. The token is cancelled when that ends.</summary>
    /// <remarks>This begins a run, which lasts until <see cref="EndRun"/>.</remarks>
    public async Task<(ulong Term, CancellationToken Lost)> WaitAsync(CancellationToken cancellation)
    {
        while (true)
        {
            Task granted;
            lock (_lock)
            {
                if (_held is { Lease.IsCancellationRequested: false } held)
                {
                    _runs++;
                    return (held.Term, held.Lease.Token);
                }

                granted = _granted.Task;
            }

            await granted.WaitAsync(cancellation);
        }
    }

    private void ReportIdle()
    {
        if (_runs == 0)
        {
            _idle?.Invoke();
            _idle = null;
        }
    }
}
