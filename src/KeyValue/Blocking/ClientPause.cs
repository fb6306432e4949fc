using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Blocking;

/// <summary>CLIENT PAUSE: all commands, or only possible writes, wait as if not yet sent. Thread-safe.</summary>
internal sealed class ClientPause(TimeProvider time) : IDisposable
{
    /// <summary>The longest timer interval. The timer is rearmed if it fires before the pause ends.</summary>
    private const long MaxTimerMs = uint.MaxValue - 1;

    private readonly Lock _lock = new();
    private readonly List<TaskCompletionSource> _waiting = [];
    private ITimer? _timer;
    private volatile bool _on;
    private bool _all;
    private long _untilMs;

    /// <summary>Whether a pause is active. This check is the only per-command cost.</summary>
    public bool IsOn => _on;

    /// <summary>What is paused, as INFO reports it, and the remaining time.</summary>
    public (string Actions, long LeftMs) State(long nowMs)
    {
        lock (_lock)
        {
            return _on ? (_all ? "all" : "write", Math.Max(0, _untilMs - nowMs)) : ("none", 0);
        }
    }

    /// <summary>Starts or extends a pause. The later end time wins, and a pause of all commands stays one.</summary>
    public void Begin(bool all, long untilMs, long nowMs)
    {
        lock (_lock)
        {
            _all = all || (_on && _all);
            _untilMs = _on ? Math.Max(_untilMs, untilMs) : untilMs;
            _on = _untilMs > nowMs;
            _timer?.Dispose();
            _timer = _on ? time.CreateTimer(_ => Ring(), null, Left(nowMs), Timeout.InfiniteTimeSpan) : null;
        }

        if (!_on)
        {
            End();
        }
    }

    /// <summary>Resumes all paused commands in arrival order.</summary>
    public void End()
    {
        TaskCompletionSource[] waiting;
        lock (_lock)
        {
            _on = _all = false;
            _timer?.Dispose();
            _timer = null;
            waiting = [.. _waiting];
            _waiting.Clear();
        }

        foreach (var source in waiting)
        {
            source.TrySetResult();
        }
    }

    /// <summary>The task to await before retrying the command; null if it may run. Monitors and the cluster's internal
    /// commands are never paused.</summary>
    public Task? Obstacle(CommandContext context, CommandSpec spec)
    {
        if (context.Client.IsMonitor || spec.Name.StartsWith("trefoil.", StringComparison.Ordinal))
        {
            return null;
        }

        lock (_lock)
        {
            if (!_on || !(_all || MayChange(context, spec)))
            {
                return null;
            }

            var source = new TaskCompletionSource(context.Client.Parking.Completions);
            _waiting.Add(source);
            return source.Task;
        }
    }

    public void Dispose() => End();

    private static bool MayChange(CommandContext context, CommandSpec spec) =>
        spec.IsReplicated
        || (spec.Name == "exec" && context.Client.Transaction?.Commands.Any(queued => queued.Spec.IsReplicated) == true);

    private void Ring()
    {
        lock (_lock)
        {
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            if (_on && _untilMs > nowMs)
            {
                _timer!.Change(Left(nowMs), Timeout.InfiniteTimeSpan);
                return;
            }
        }

        End();
    }

    private TimeSpan Left(long nowMs) => TimeSpan.FromMilliseconds(Math.Min(_untilMs - nowMs, MaxTimerMs));
}
