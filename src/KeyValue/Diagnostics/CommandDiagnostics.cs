using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Diagnostics;

/// <summary>The logs of slow and large commands, and the latency monitor.</summary>
internal sealed class CommandDiagnostics(TimeProvider time)
{
    public CommandLog SlowLog { get; } = new();

    public CommandTraffic Traffic { get; } = new();

    public LatencyMonitor Latency { get; } = new();

    /// <summary>The lowest duration threshold, so that a fast command costs one comparison.</summary>
    public long SlowTicks { get; private set; }

    /// <summary>The lowest size threshold.</summary>
    public long NoticeBytes { get; private set; }

    /// <summary>Call when a limit of <see cref="SlowLog"/>, <see cref="Traffic"/> or <see cref="Latency"/>
    /// changes.</summary>
    public void LimitsChanged()
    {
        NoticeBytes = Traffic.NoticeBytes;
        var micros = Traffic.CountsSlots ? 0
            : Math.Min(SlowLog.Limit,
                Latency.ThresholdMs is > 0 and < long.MaxValue / 1000 and var ms ? ms * 1000 : long.MaxValue);
        SlowTicks = micros > long.MaxValue / time.TimestampFrequency ? long.MaxValue
            : micros * time.TimestampFrequency / 1_000_000;
    }

    /// <summary>A command took <see cref="SlowTicks"/> or longer; its arguments are still in the context.</summary>
    public void RecordSlow(CommandContext context, CommandSpec spec, long ticks)
    {
        var micros = ticks * 1_000_000 / time.TimestampFrequency;
        var now = time.GetUtcNow().ToUnixTimeMilliseconds();
        Latency.Observe(spec.Has(CommandFlags.Fast) ? LatencyMonitor.FastCommand : LatencyMonitor.Command, micros / 1000, now);
        SlowLog.Note(context, spec, micros, now);
        Traffic.NoteTime(context, spec, micros);
    }
}
