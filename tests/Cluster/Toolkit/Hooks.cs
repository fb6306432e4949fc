using Trefoil.Cluster.Managed;

namespace Trefoil.Cluster.Toolkit;

/// <summary>Lets a test block the application's code of one member, once, at a named place.</summary>
internal sealed class Hooks
{
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _opened = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string _closed = "";

    public void Close(string place) => _closed = place;

    public void Open() => _opened.TrySetResult();

    public Task ReachedAsync() => _reached.Task.WaitAsync(SeededNodes.Deadline);

    public bool Pass(string place) => PassAsync(place).Wait(Timeout.Infinite);

    public Task PassAsync(string place)
    {
        if (place != _closed)
        {
            return Task.CompletedTask;
        }

        _reached.TrySetResult();
        return _opened.Task;
    }
}
