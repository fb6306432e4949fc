using Trefoil.Http;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Commands;

/// <summary>Counters for INFO. Any thread may write them; readers may see them a moment late.</summary>
internal sealed class ServerStatistics(TimeProvider time)
{
    /// <summary>Distinct error codes that get their own counter. Others count only in the total.</summary>
    private const int MaxErrorCodes = 128;

    // Fields, because the operators of a counter apply only to variables.
    internal Counter Connections = new();
    internal Counter RejectedConnections = new();
    internal Counter InputBytes = new();
    internal Counter OutputBytes = new();
    internal Counter OutputLimitDisconnections = new();
    internal Counter EvictedClients = new();
    internal Counter QueryBufferLimitDisconnections = new();
    internal Counter ReadsProcessed = new();
    internal Counter WritesProcessed = new();

    /// <summary>Connections closed because of an internal error in a command.</summary>
    internal Counter Faults = new();

    /// <summary>The shard that this thread held last, which is probably free and in its cache.</summary>
    [ThreadStatic]
    private static int _lastShard;

    /// <summary>At least 1, even for a sub-nanosecond clock. It is 100 on Windows.</summary>
    private readonly long _nanosecondsPerTick = Math.Max(1, 1_000_000_000 / time.TimestampFrequency);

    private readonly SortedDictionary<string, long> _errors = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private (long Commands, long Input, long Output) _sampled;
    private long _sampledMs;
    private long _droppedPublishes;

    /// <summary>One shard per thread, up to the peak number that ran commands concurrently.</summary>
    private volatile StatisticsShard[] _shards = [];

    internal long Commands => _shards.Sum(shard => shard.Calls);

    /// <summary>Durations of key and channel commands (no health checks or administration). Never reset.</summary>
    internal Timings Durations { get; } = new();

    /// <summary>The wait of those replies that were held for the WAL and the replicas. Never reset.</summary>
    internal Timings Waits { get; } = new();

    /// <summary>Whether the duration of each call is recorded (latency-tracking).</summary>
    internal bool TracksLatency { get; set; } = true;

    internal long ErrorReplies { get; private set; }

    /// <summary>Published messages dropped because another node was unreachable or too slow.</summary>
    internal long DroppedPublishes => Volatile.Read(ref _droppedPublishes);

    /// <summary>Error replies by their first word.</summary>
    internal IReadOnlyList<KeyValuePair<string, long>> Errors
    {
        get
        {
            lock (_lock)
            {
                return [.. _errors];
            }
        }
    }

    /// <summary>Thread-safe.</summary>
    internal void Dropped(int publishes) => Interlocked.Add(ref _droppedPublishes, publishes);

    /// <summary>Acquires a shard that only the caller writes until it releases it.</summary>
    internal StatisticsShard Hold()
    {
        var (shards, last) = (_shards, _lastShard);
        return last < shards.Length && shards[last].TryHold() ? shards[last] : HoldAnother();
    }

    /// <summary>The sums of a command over all shards, without its histogram.</summary>
    internal CommandStatistics Of(CommandSpec spec)
    {
        var sum = default(CommandStatistics);
        foreach (var shard in _shards)
        {
            var part = shard[spec];
            sum.Calls += part.Calls;
            sum.Ticks += part.Ticks;
            sum.Rejected += part.Rejected;
            sum.Failed += part.Failed;
        }

        return sum;
    }

    /// <summary>A copy of a command's histogram over all shards; null if no call was recorded.</summary>
    internal LatencyHistogram? LatenciesOf(CommandSpec spec)
    {
        LatencyHistogram? sum = null;
        foreach (var shard in _shards)
        {
            if (shard[spec].Latencies is { } part)
            {
                (sum ??= new LatencyHistogram()).Add(part);
            }
        }

        return sum is { Total: > 0 } ? sum : null;
    }

    /// <summary>Records <paramref name="calls"/> calls of <paramref name="ticks"/> each.</summary>
    internal void Ran(CommandContext context, CommandSpec spec, long ticks, int calls) =>
        context.Shard.Ran(spec, ticks, calls, _nanosecondsPerTick, TracksLatency);

    /// <summary>Counts an executed command's reply, starting at <paramref name="mark"/>, if it is an error.</summary>
    internal void Answered(CommandContext context, CommandSpec spec, int mark)
    {
        if (IsError(context.Reply, mark))
        {
            context.Shard[spec].Failed++;
            if (!context.IsErrorCounted)
            {
                CountError(context.Reply.Written[mark..]);
            }

            context.IsErrorCounted = false;
        }
    }

    /// <summary>Like <see cref="Answered"/> for a deferred reply, written while no shard is held.</summary>
    internal void AnsweredLater(CommandContext context, int mark)
    {
        if (IsError(context.Reply, mark))
        {
            var shard = context.Shard = Hold();
            Answered(context, context.Command, mark);
            shard.Release();
        }
    }

    internal void Rejected(CommandContext context, CommandSpec? spec, int mark)
    {
        if (spec is not null)
        {
            context.Shard[spec].Rejected++;
        }

        if (IsError(context.Reply, mark))
        {
            CountError(context.Reply.Written[mark..]);
        }
    }

    /// <summary>Commands per second over the last ticks.</summary>
    internal long CommandsPerSecond { get; private set; }

    internal double InputPerSecond { get; private set; }

    internal double OutputPerSecond { get; private set; }

    /// <summary>Called about ten times a second to update the rates over roughly the last second.</summary>
    internal void Sample(long nowMs)
    {
        var elapsed = nowMs - _sampledMs;
        if (elapsed < 1000)
        {
            return;
        }

        lock (_lock)
        {
            var now = (Commands, Input: InputBytes.Value, Output: OutputBytes.Value);
            CommandsPerSecond = (now.Commands - _sampled.Commands) * 1000 / elapsed;
            InputPerSecond = (now.Input - _sampled.Input) / 1.024 / elapsed;
            OutputPerSecond = (now.Output - _sampled.Output) / 1.024 / elapsed;
            (_sampled, _sampledMs) = (now, nowMs);
        }
    }

    internal void Reset()
    {
        Counter[] counters =
        [
            Connections, RejectedConnections, InputBytes, OutputBytes, OutputLimitDisconnections,
            EvictedClients, QueryBufferLimitDisconnections, ReadsProcessed, WritesProcessed,
        ];
        lock (_lock)
        {
            Array.ForEach(counters, counter => counter.Reset());
            Array.ForEach(_shards, shard => shard.Reset());
            (_sampled, ErrorReplies) = (default, 0);
            _errors.Clear();
        }
    }

    private StatisticsShard HoldAnother()
    {
        lock (_lock)
        {
            for (var i = 0; ; i++)
            {
                if (i == _shards.Length)
                {
                    _shards = [.. _shards, new StatisticsShard(Durations.AddPart())];
                }

                if (_shards[i].TryHold())
                {
                    _lastShard = i;
                    return _shards[i];
                }
            }
        }
    }

    private static bool IsError(RespWriter reply, int mark) => reply.Length > mark && reply.Written[mark] == (byte)'-';

    private void CountError(ReadOnlySpan<byte> reply)
    {
        var end = reply.IndexOfAny((byte)' ', (byte)'\r');
        var code = System.Text.Encoding.Latin1.GetString(reply[1..Math.Clamp(end, 1, 32)]);

        // A script chooses its own error codes, and they become names in INFO.
        code = code.Length > 0 && code.All(letter => char.IsAsciiLetterOrDigit(letter) || letter is '_' or '-') ? code : "ERR";
        lock (_lock)
        {
            ErrorReplies++;
            if (_errors.TryGetValue(code, out var count) || _errors.Count < MaxErrorCodes)
            {
                _errors[code] = count + 1;
            }
        }
    }
}
