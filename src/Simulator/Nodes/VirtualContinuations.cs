namespace Trefoil.Simulator.Nodes;

/// <summary>Runs the engine's continuations as world events, so that no other thread ever runs them.</summary>
/// <param name="schedule">Runs an action as a separate event at the current virtual time.</param>
internal sealed class VirtualContinuations(Action<Action> schedule) : SynchronizationContext
{
    private bool _ended;

    /// <summary>Drops all pending continuations when the process ends.</summary>
    public void End() => _ended = true;

    /// <summary>Runs an action, and later its continuations, in this context.</summary>
    public void Run(Action action)
    {
        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            action();
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        if (!_ended)
        {
            schedule(() =>
            {
                if (!_ended)
                {
                    Run(() => d(state));
                }
            });
        }
    }

    public override void Send(SendOrPostCallback d, object? state) => Run(() => d(state));
}
