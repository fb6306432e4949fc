using Trefoil.Http;
using Trefoil.KeyValue.Commands;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Server;

/// <summary>Counters for INFO. Any thread may write them; readers may see them a moment late.</summary>
public sealed class ServerStatistics(TimeProvider time)
{
    /// <summary>Different error codes counted apart; the rest only in the total.</summary>
    private const int MaxErrorCodes = 128;

    // Fields, because the operators of a counter apply only to variables.
    internal Counter Connections = new();
    internal Counter RejectedConnections = new();
    internal Counter InputBytes = new();
    internal Counter OutputBytes = new();
    internal Counter OutputLimitDisconnections = new();
    internal Counter QueryBufferLimitDisconnections = new();
    internal Counter ReadsProcessed = new();
    internal Counter WritesProcessed = new();

    /// <summary>Connections closed because a command failed inside.</summary>
    internal Counter Faults = new();

    /// <summary>The shard that this thread held last, which is probably free and in its cache.</summary>
    [ThreadStatic]
    private static int _lastShard;

    /// <summary>A clock finer than a nanosecond is read as one of a nanosecond; coarser ones (Windows: 100 ns) as what they are.</summary>
    private readonly long _nanosecondsPerTick = Math.Max(1, 1_000_000_000 / time.TimestampFrequency);

    private readonly SortedDictionary<string, long> _errors = new(StringComparer.Ordinal);
    private readonly Lock _lock = new();
    private (long Commands, long Input, long Output) _sampled;
    private long _sampledMs;
    private long _droppedPublishes;

    /// <summary>As many as threads have run commands at the same time.</summary>
    private volatile StatisticsShard[] _shards = [];

    internal long Commands => _shards.Sum(shard => shard.Calls);

    /// <summary>Of commands on keys and channels, so without health checks and administration. Never reset.</summary>
    internal Timings Durations { get; } = new();

    /// <summary>How long replies were held for the WAL and the replicas, if they were. Never reset.</summary>
    internal Timings Waits { get; } = new();

    /// <summary>Whether it is recorded how long each call took (latency-tracking).</summary>
    internal bool TracksLatency { get; set; } = true;

    internal long ErrorReplies { get; private set; }

    /// <summary>Published messages that did not reach another node: it could not be reached, or read too slowly.</summary>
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

    /// <summary>From any thread.</summary>
    internal void Dropped(int publishes) => Interlocked.Add(ref _droppedPublishes, publishes);

    /// <summary>A shard that only the caller writes until it releases it.</summary>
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

    /// <summary>Counts calls of this many ticks each.</summary>
    internal void Ran(CommandContext context, CommandSpec spec, long ticks, int calls) =>
        context.Shard.Ran(spec, ticks, calls, _nanosecondsPerTick, TracksLatency);

    /// <summary>Counts the reply from <paramref name="mark"/> on of a command that ran, if it is an error.</summary>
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

    /// <summary>As <see cref="Answered"/> for a deferred reply, which is written while the connection holds no shard.</summary>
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

    /// <summary>Called about ten times a second: rates over the last second or so.</summary>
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
            QueryBufferLimitDisconnections, ReadsProcessed, WritesProcessed,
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
