namespace Trefoil.Assertions.Service;

/// <summary>Remembers roughly when this node stored its arrivals, because a signature has no time of its own.
/// Thread-safe.</summary>
internal sealed class ArrivalTimes
{
    private const long StepMs = 10_000;

    /// <summary>A day of steps with writes.</summary>
    private const int MostSteps = 8640;

    private readonly Lock _gate = new();
    private readonly List<(long Ms, ulong Arrival)> _steps = [];

    /// <summary>All arrivals up to this one were stored by this time, in Unix milliseconds.</summary>
    public void Note(long ms, ulong arrival)
    {
        lock (_gate)
        {
            // The first step stays as it is: it has all that was stored before the start.
            if (_steps is [_, .., var last] && last.Ms / StepMs == ms / StepMs)
            {
                _steps.RemoveAt(_steps.Count - 1);
            }
            else if (_steps.Count == MostSteps)
            {
                _steps.RemoveAt(1);
            }

            _steps.Add((ms, arrival));
        }
    }

    /// <summary>The last arrival that is known to have been stored by a time; 0 if there is none.</summary>
    public ulong StoredBy(long ms)
    {
        lock (_gate)
        {
            return _steps.TakeWhile(step => step.Ms <= ms).LastOrDefault().Arrival;
        }
    }
}
