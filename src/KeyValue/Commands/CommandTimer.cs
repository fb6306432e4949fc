using System.Runtime.CompilerServices;
using Trefoil.KeyValue.Cluster;

namespace Trefoil.KeyValue.Commands;

/// <summary>Times one connection's commands for the statistics, the slow log and the latency monitor.</summary>
/// <remarks>
/// <para>Each command starts when the previous one ends. A run of the same quick command in a pipeline shares one clock
/// read, which costs a good part of a GET. The run's time is divided evenly, up to <see cref="MaxShareMicros"/> per
/// call, and the last call gets the rest. So counts and totals are exact, and a stall is one sample of about its
/// length.</para>
/// <para>The kernel's coarse clock is cheap and is read after each call. A run ends with the call during which that
/// clock advanced. Its step is at most <see cref="CoarseStepMs"/>, so a call that takes that long is always the last,
/// and the slow log gets its arguments. With a lower threshold, every call is timed.</para></remarks>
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

    /// <summary>Marks the start of the next command.</summary>
    public void Start()
    {
        Settle();
        Lap();
    }

    /// <summary>Records a call. Set <paramref name="mayShare"/> if the same command follows immediately.</summary>
    /// <returns>The call's ticks; -1 if it shares the next clock read.</returns>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public long Ran(CommandSpec spec, bool mayShare, long slowTicks)
    {
        if (mayShare && slowTicks >= _sharesFrom && IsInSameStep())
        {
            _untimed++;
            return -1;
        }

        return Record(spec, _untimed + 1);
    }

    /// <summary>Records a run whose expected last command did not execute. Call before any other command.</summary>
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

    /// <summary>A coarse clock step from before the run began only ends the run early.</summary>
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
