using Trefoil.TimeSeries.Store;

namespace Trefoil.Unit.TimeSeries.Store;

/// <summary>Keeps a store's thread busy, so that posts wait in its queue. Disposing it lets the thread go on.</summary>
internal sealed class HeldPump : IDisposable
{
    private readonly TaskCompletionSource _entered = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new();

    /// <summary>Completes once the thread is busy. An earlier post could share its commit, and not wait.</summary>
    public static async Task<HeldPump> BeginAsync(TimeSeriesPump pump)
    {
        var held = new HeldPump();
        _ = pump.RunAsync(_ => held.Block());
        await held._entered.Task;
        return held;
    }

    public void Dispose() => _released.TrySetResult();

    private HeldPump Block()
    {
        _entered.SetResult();
        _released.Task.Wait();
        return this;
    }
}
