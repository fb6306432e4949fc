using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Service;

/// <summary>Drives a <see cref="ContestedIndex"/>: at full speed for a query that waits, else beside writes.</summary>
internal sealed class ContestedIndexer(AssertionStore store, TimeProvider time) : IDisposable
{
    /// <summary>During writes or a count of ranges, a step is followed by a pause this many times as long.</summary>
    private const int PauseFactor = 50;

    /// <summary>How long writes accumulate before a pass, and how long after the last one it stays slow.</summary>
    private static readonly TimeSpan Quiet = TimeSpan.FromSeconds(1);

    /// <summary>How often an idle node looks for claims whose validity has begun or ended.</summary>
    private static readonly TimeSpan ExpiryCheck = TimeSpan.FromSeconds(30);

    private readonly SemaphoreSlim _turn = new(1);

    /// <summary>Works until the index reflects the present. False if that takes too long.</summary>
    public async Task<bool> CatchUpAsync(TimeSpan within, CancellationToken ended)
    {
        var (wanted, nowMs, began) = (store.LastArrival, store.Contested.NowMs(), time.GetTimestamp());
        while (!store.Contested.Reflects(wanted, nowMs) && time.GetElapsedTime(began) < within)
        {
            await StepAsync(ended);
        }

        return store.Contested.Reflects(wanted, nowMs);
    }

    /// <summary>Keeps the index current until it is cancelled.</summary>
    /// <param name="arrived">Gives a task that completes at the next commit.</param>
    /// <param name="writer">Its commits count as writes, also if they are slow or only repeat what is stored.</param>
    /// <param name="stop">Ends it.</param>
    public async Task RunAsync(Func<Task> arrived, AssertionPump writer, CancellationToken stop)
    {
        while (true)
        {
            await Task.Delay(Quiet, time, stop);
            var next = arrived();
            var (wanted, seen, seenAt) = (store.LastArrival, writer.Commits, time.GetTimestamp());
            var nowMs = store.Contested.NowMs();
            while (!store.Contested.Reflects(wanted, nowMs))
            {
                var began = time.GetTimestamp();
                await StepAsync(stop);
                var isWriting = writer.IsCommitting || writer.Commits != seen;
                (seen, seenAt) = isWriting ? (writer.Commits, began) : (seen, seenAt);
                if (time.GetElapsedTime(seenAt) < Quiet || store.Ranges.IsCounting)
                {
                    await Task.Delay(time.GetElapsedTime(began) * PauseFactor, time, stop);
                }
            }

            await next.WaitAsync(ExpiryCheck, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <summary>Runs work between two steps.</summary>
    public async Task<T> PausingAsync<T>(Func<Task<T>> work)
    {
        await _turn.WaitAsync();
        try
        {
            return await work();
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose() => _turn.Dispose();

    private async Task StepAsync(CancellationToken ended)
    {
        await _turn.WaitAsync(ended).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            store.Contested.Step(store.Counts.Claims);
        }
        finally
        {
            _turn.Release();
        }
    }
}
