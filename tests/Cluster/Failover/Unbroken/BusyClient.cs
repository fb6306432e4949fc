using System.Globalization;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cluster.Failover.Unbroken;

/// <summary>One of the <see cref="BusyClients"/>. Its number decides its work, and whether it sends pipelines.</summary>
internal sealed class BusyClient(BusyClients all, int number)
{
    public const string Script = "redis.call('SET', KEYS[1] .. ':last', ARGV[1]) return redis.call('INCR', KEYS[1])";

    private const int Kinds = 6;

    private readonly string _key = $"own:{number}";
    private readonly int _depth = number / Kinds % 2 == 0 ? 1 : 8;
    private (LoadConnection? Link, HostPort Address) _connection;
    private CancellationToken _stop;
    private long _value;
    private long _rounds;

    public long Rounds => Interlocked.Read(ref _rounds);

    public long Commands { get; private set; }

    public void Run(CancellationToken stop)
    {
        _stop = stop;
        Action[] kinds = [CountShared, Append, Transact, RunScript, Push, Pop];
        while (!stop.WaitHandle.WaitOne(all.IsResting ? 50 : 1))
        {
            if (all.AddressOf(number) != _connection.Address)
            {
                Disconnect();
            }

            kinds[number % Kinds]();
            Interlocked.Increment(ref _rounds);
        }

        Disconnect();
    }

    private static long NumberOf(RespReply reply) => long.Parse(reply.Text ?? "0", CultureInfo.InvariantCulture);

    /// <summary>A counter's history is linearizable if no value is given twice, and none is behind or ahead of time.</summary>
    private void CountShared()
    {
        var floor = all.SharedSeen;
        all.StartShared(_depth);
        foreach (var pair in Call(Repeat(["GET", "shared"], ["INCR", "shared"])).Chunk(2))
        {
            var (read, made) = (NumberOf(pair[0]), NumberOf(pair[1]));
            if (read < floor || made <= read || made > all.SharedStarted || !all.SharedValues.TryAdd(made, true))
            {
                all.Wrong.Enqueue($"the shared counter was {floor}, read as {read}, and raised to {made}");
            }

            all.SeeShared(floor = made);
        }
    }

    private void Append()
    {
        foreach (var pair in Call(Repeat(["LLEN", _key], ["RPUSH", _key, "element"])).Chunk(2))
        {
            Expect(NumberOf(pair[0]), added: 0);
            Expect(NumberOf(pair[1]), added: 1);
        }
    }

    /// <summary>Without a pipeline the transaction stays open between round trips.</summary>
    private void Transact()
    {
        foreach (var replies in Call(Repeat(["MULTI"], ["INCR", _key], ["INCR", _key], ["EXEC"])).Chunk(4))
        {
            Expect(NumberOf(replies[3].Items![0]), added: 1);
            Expect(NumberOf(replies[3].Items![1]), added: 1);
        }
    }

    private void RunScript()
    {
        foreach (var reply in Call(Repeat(["EVALSHA", all.Sha, "1", _key, "argument"])))
        {
            Expect(NumberOf(reply), added: 1);
        }
    }

    private void Push()
    {
        string[] elements = [.. Enumerable.Range(0, _depth).Select(_ => $"{number}:{++_value}")];
        if (Call([.. elements.Select(element => new[] { "RPUSH", "queue", element })]).Length > 0)
        {
            Array.ForEach(elements, element => all.Pushed[element] = true);
        }

        _stop.WaitHandle.WaitOne(10 * _depth); // so that the queue is mostly empty
    }

    private void Pop()
    {
        foreach (var reply in Call(Repeat(["BLPOP", "queue", "0.3"])))
        {
            if (reply.Items is [_, { Text: { } element }] && !all.Popped.TryAdd(element, true))
            {
                all.Doubled.Enqueue($"the element {element} was popped twice");
            }
        }
    }

    private string[][] Repeat(params string[][] commands) => [.. Enumerable.Repeat(commands, _depth).SelectMany(each => each)];

    private void Expect(long value, int added)
    {
        if (value != _value + added)
        {
            (value > _value + added ? all.Doubled : all.Wrong).Enqueue($"{_key} is {value}, not {_value + added}");
        }

        _value = value;
    }

    /// <summary>Repeats the commands until none fails. Returns no replies if the load stops first.</summary>
    private RespReply[] Call(string[][] commands)
    {
        for (var isReported = false; ; isReported = true)
        {
            _connection = _connection.Link is null && all.AddressOf(number) is var to ? (all.Open(to), to) : _connection;
            var replies = _depth > 1 ? _connection.Link?.Call(commands) : CallEach(commands);
            var failure = replies is null ? "closed" : Array.Find(replies, reply => reply.IsError)?.Text;
            if (failure is null)
            {
                Commands += commands.Length;
                return replies!;
            }

            if (!isReported)
            {
                all.Errors.Enqueue($"client {number} at {_connection.Address}, {commands[^1][0]}: {failure}");
            }

            if (failure.StartsWith("NOSCRIPT", StringComparison.Ordinal))
            {
                _connection.Link!.Call(["SCRIPT", "LOAD", Script]);
            }

            Disconnect();
            if (_stop.WaitHandle.WaitOne(millisecondsTimeout: 20))
            {
                return [];
            }
        }
    }

    private RespReply[]? CallEach(string[][] commands)
    {
        RespReply?[] replies = [.. commands.Select(command => _connection.Link?.Call(command)?[0])];
        return replies.Contains(null) ? null : [.. replies.OfType<RespReply>()];
    }

    private void Disconnect()
    {
        _connection.Link?.Dispose();
        _connection = default;
    }
}
