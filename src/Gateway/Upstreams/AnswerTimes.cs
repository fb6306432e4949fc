namespace Trefoil.Gateway.Upstreams;

/// <summary>How long reads took lately: what is slower than 19 of 20 is worth asking somebody else.</summary>
/// <remarks>Counts in steps of a quarter octave (19 %), of this window and the last; memory does not depend on how many there are.</remarks>
internal sealed class AnswerTimes
{
    /// <summary>Fewer say nothing.</summary>
    public const int LeastAnswers = 100;

    private const int StepsPerOctave = 4;
    private const int Steps = 26 * StepsPerOctave; // to 67 s
    private static readonly TimeSpan Window = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan Fresh = TimeSpan.FromMilliseconds(100);

    private int[] _current = new int[Steps];
    private int[] _last = new int[Steps];
    private TimeSpan _began;
    private TimeSpan _counted;
    private TimeSpan? _percentile95;

    /// <summary>An answer came after <paramref name="took"/>.</summary>
    public void Observe(TimeSpan took, TimeSpan now)
    {
        Turn(now);
        _current[Math.Clamp((int)(Math.Log2(Math.Max(1, took.TotalMicroseconds)) * StepsPerOctave), 0, Steps - 1)]++;
    }

    /// <summary>The 95th percentile, rounded up by at most a fifth; null while too few were seen. Counted ten times a second at most.</summary>
    public TimeSpan? Percentile95(TimeSpan now)
    {
        if (_percentile95 is null || now - _counted >= Fresh)
        {
            (_percentile95, _counted) = (Count(now), now);
        }

        return _percentile95;
    }

    private TimeSpan? Count(TimeSpan now)
    {
        Turn(now);
        var count = _current.Sum() + _last.Sum();
        if (count < LeastAnswers)
        {
            return null;
        }

        var (step, above) = (Steps, 0);
        while (above <= count / 20)
        {
            step--;
            above += _current[step] + _last[step];
        }

        return TimeSpan.FromMicroseconds(Math.Pow(2, (step + 1.0) / StepsPerOctave));
    }

    private void Turn(TimeSpan now)
    {
        if (now - _began < Window)
        {
            return;
        }

        (_current, _last) = (_last, _current);
        Array.Clear(_current);
        if (now - _began >= 2 * Window)
        {
            Array.Clear(_last); // after a silence that window is too old as well
        }

        _began = now;
    }
}
