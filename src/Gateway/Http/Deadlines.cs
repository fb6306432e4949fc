namespace Trefoil.Gateway.Http;

/// <summary>Says when something takes too long, to within <see cref="Step"/>.</summary>
/// <remarks>One timer for all requests, and none while there are none: a timer of its own for each would wake two other threads per request.</remarks>
internal sealed class Deadlines : IDisposable
{
    /// <summary>A deadline is never early, and late by so much at most.</summary>
    public static readonly TimeSpan Step = TimeSpan.FromMilliseconds(20);

    private readonly TimeProvider _time;
    private readonly long _start;
    private readonly Lock _lock = new();
    private readonly List<Deadline> _ahead = []; // these three under _lock
    private readonly ITimer _timer;
    private Ticking _ticking;

    public Deadlines(TimeProvider time)
    {
        (_time, _start) = (time, time.GetTimestamp());
        _timer = time.CreateTimer(static self => ((Deadlines)self!).Tick(), this, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    private enum Ticking
    {
        No,

        /// <summary>Nothing has been added since the last step.</summary>
        Idle,

        Yes,
    }

    /// <summary>The timer runs.</summary>
    internal bool IsTicking
    {
        get
        {
            lock (_lock)
            {
                return _ticking != Ticking.No;
            }
        }
    }

    /// <summary>Time since the start.</summary>
    public TimeSpan Now => _time.GetElapsedTime(_start);

    /// <summary>Calls <paramref name="passed"/> on some thread after <paramref name="wait"/>, unless the deadline is disposed before.</summary>
    public Deadline After(TimeSpan wait, Action passed)
    {
        var deadline = new Deadline(this, Now + wait, passed);
        lock (_lock)
        {
            deadline.Place = _ahead.Count;
            _ahead.Add(deadline);
            if (_ticking == Ticking.No)
            {
                _timer.Change(Step, Step);
            }

            _ticking = Ticking.Yes;
        }

        return deadline;
    }

    /// <inheritdoc/>
    public void Dispose() => _timer.Dispose();

    /// <summary>False if it has gone already: it has passed, or was disposed.</summary>
    private bool Remove(Deadline deadline)
    {
        lock (_lock)
        {
            if (deadline.Place < 0)
            {
                return false;
            }

            var last = _ahead[^1];
            (_ahead[deadline.Place], last.Place) = (last, deadline.Place);
            _ahead.RemoveAt(_ahead.Count - 1);
            deadline.Place = -1;
            return true;
        }
    }

    private void Tick()
    {
        List<Deadline>? passed = null;
        var now = Now;
        lock (_lock)
        {
            if (_ahead.Count == 0 && _ticking == Ticking.Idle)
            {
                _timer.Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                _ticking = Ticking.No;
                return;
            }

            _ticking = Ticking.Idle;
            foreach (var deadline in _ahead)
            {
                if (deadline.At <= now)
                {
                    (passed ??= []).Add(deadline);
                }
            }
        }

        foreach (var deadline in passed ?? [])
        {
            if (Remove(deadline))
            {
                deadline.Passed();
            }
        }
    }

    /// <summary>One wait that is limited. Disposing it in time ends the limit.</summary>
    internal sealed class Deadline(Deadlines all, TimeSpan at, Action passed) : IDisposable
    {
        public TimeSpan At => at;

        public Action Passed => passed;

        /// <summary>Where it stands in the list; -1 once it has gone from there.</summary>
        public int Place { get; set; }

        /// <inheritdoc/>
        public void Dispose() => all.Remove(this);
    }
}
