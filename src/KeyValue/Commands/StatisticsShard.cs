using Trefoil.Http;

namespace Trefoil.KeyValue.Commands;

/// <summary>Statistics of commands with one writer at a time, so counting needs no atomic instruction.</summary>
/// <remarks>A thread holds it while it runs one connection's commands. Readers sum all shards, a moment late.</remarks>
internal sealed class StatisticsShard(Timings durations)
{
    private volatile CommandStatistics[] _commands = new CommandStatistics[CommandRows.All.Length];
    private int _isHeld;

    public long Calls => _commands.Sum(command => command.Calls);

    public ref CommandStatistics this[CommandSpec spec] => ref _commands[spec.Index];

    public bool TryHold() => _isHeld == 0 && Interlocked.Exchange(ref _isHeld, 1) == 0;

    public void Release() => Volatile.Write(ref _isHeld, 0);

    /// <summary>Records <paramref name="calls"/> calls of <paramref name="ticks"/> each.</summary>
    public void Ran(CommandSpec spec, long ticks, int calls, long nanosecondsPerTick, bool tracksLatency)
    {
        ref var command = ref this[spec];
        command.Calls += calls;
        command.Ticks += ticks * calls;
        if (tracksLatency)
        {
            (command.Latencies ??= new LatencyHistogram()).Record(ticks * nanosecondsPerTick, calls);
        }

        if (spec.Has(CommandFlags.Write | CommandFlags.ReadOnly | CommandFlags.PubSub) && !spec.Has(CommandFlags.Admin))
        {
            durations.RecordUnshared(ticks * nanosecondsPerTick, calls);
        }
    }

    /// <summary>Thread-safe. A concurrent call is counted in the old array, as if it had come earlier.</summary>
    public void Reset() => _commands = new CommandStatistics[_commands.Length];
}
