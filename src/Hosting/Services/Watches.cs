using System.Collections.Concurrent;

namespace Trefoil.Hosting.Services;

/// <summary>Conditions on the local state, each of which wakes a caller once it holds. Thread-safe.</summary>
/// <remarks>That is only a hint, because the state may not be confirmed yet. The caller then reads.</remarks>
internal sealed class Watches
{
    private readonly ConcurrentDictionary<TaskCompletionSource, Func<bool>> _all = [];

    public TaskCompletionSource Add(Func<bool> condition)
    {
        var watch = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _all[watch] = condition;
        return watch;
    }

    public void Wake(TaskCompletionSource watch)
    {
        _all.TryRemove(watch, out _);
        watch.TrySetResult();
    }

    public void WakeAll()
    {
        foreach (var watch in _all.Keys)
        {
            Wake(watch);
        }
    }

    /// <summary>On the state machine's thread.</summary>
    public void Check()
    {
        foreach (var (watch, condition) in _all)
        {
            if (HoldsOrThrows(condition))
            {
                Wake(watch);
            }
        }
    }

    private static bool HoldsOrThrows(Func<bool> condition)
    {
        try
        {
            return condition();
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            return true;
        }
    }
}
