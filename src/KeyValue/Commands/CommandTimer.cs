using Trefoil.KeyValue.Cluster;

namespace Trefoil.KeyValue.Commands;

/// <summary>Times one connection's commands for the statistics, the slow log and the latency monitor.</summary>
/// <remarks>
/// <para>
/// Where one command ends the next begins. A run of the same quick command in a pipeline shares one reading of the
/// clock, which costs a good part of what a GET does. Its time is divided evenly, but the last call takes all beyond
/// <see cref="MaxShareMicros"/> each: counts and totals are exact, and a stall is one sample of about its length.
/// </para>
/// <para>
/// The kernel's coarse clock is cheap, and is read after each call. A run ends with the call during which it moved.
/// Its step is at most <see cref="CoarseStepMs"/>, so a call that takes that long is always the last, and the slow log
/// gets its arguments. With a lower threshold every call is timed.
/// </para>
/// </remarks>
internal sealed class CommandTimer(CommandContext context, ShardMember member, ServerStatistics statistics)
{
    private const int CoarseStepMs = 10;
    private const int MaxShareMicros = 5;

    private readonly long _maxShare = member.Time.TimestampFrequency * MaxShareMicros / 1_000_000;

    /// <summary>The lowest slow threshold at which runs share a reading; null with a virtual clock.</summary>
    private readonly long? _sharesFrom = OperatingSystem.IsLinux() && member.HasSystemTimestamps
        ? member.Time.TimestampFrequency * CoarseStepMs / 1000
        : null;

    private long _started;
    private long _coarse;
    private int _untimed;

    /// <summary>The next command begins now.</summary>
    public void Start()
    {
        Settle();
        Lap();
    }

    /// <summary>The command in the context has run. <paramref name="mayShare"/>: the same one follows at once.</summary>
    /// <returns>Its ticks; -1 if it shares the next reading of the clock.</returns>
    public long Ran(CommandSpec spec, bool mayShare, long slowTicks)
    {
        if (mayShare && slowTicks >= _sharesFrom && IsInSameStep())
        {
            _untimed++;
            return -1;
        }

        return Record(spec, _untimed + 1);
    }

    /// <summary>Counts a run whose last command did not run after all. Needed before any other command runs.</summary>
    public void Settle()
    {
        if (_untimed > 0)
        {
            Record(context.Command, _untimed);
        }
    }

    /// <summary>Returns the ticks of the last call.</summary>
    private long Record(CommandSpec spec, int calls)
    {
        var ticks = Lap();
        if (calls > 1)
        {
            var share = Math.Min(ticks / calls, _maxShare);
            statistics.Ran(context, spec, share, calls - 1);
            ticks -= share * (calls - 1);
        }

        _untimed = 0;
        statistics.Ran(context, spec, ticks, 1);
        return ticks;
    }

    /// <summary>A step that passed before the run began only ends the run early.</summary>
    private bool IsInSameStep()
    {
        var before = _coarse;
        _coarse = Environment.TickCount64;
        return _coarse == before;
    }

    private long Lap()
    {
        var before = _started;
        _started = member.Time.GetTimestamp();
        return _started - before;
    }
}
