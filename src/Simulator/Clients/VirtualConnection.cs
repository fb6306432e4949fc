using System.Globalization;
using System.Text;
using Trefoil.KeyValue.Cluster;
using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Clients;

/// <summary>A client's end of a connection: an ordered, reliable stream over a faulty packet network.</summary>
internal sealed class VirtualConnection
{
    private static readonly TimeSpan ResendAfter = TimeSpan.FromMilliseconds(250);

    private readonly Queue<Action<RespReply?>> _waiting = new();
    private readonly RespReplyReader _replies = new();
    private readonly Stream _up;
    private readonly Stream _down;
    private ServerConnection? _server;

    /// <summary>Connects over a custom network. The server sees the client at <paramref name="address"/>.</summary>
    /// <remarks><paramref name="carry"/> delivers a packet (to the server if true), possibly late, twice or never.
    /// <paramref name="later"/> runs an action after a delay.</remarks>
    public VirtualConnection(NodeConnections connections, string address, Action<bool, Action> carry, Action<TimeSpan, Action> later)
    {
        (_up, _down) = (new Stream(arrive => carry(true, arrive), later), new Stream(arrive => carry(false, arrive), later));
        _up.Send(() =>
        {
            _server = connections.Accept(address, bytes => _down.Send(() => Arrive(bytes)), () => _down.Send(() => End(false)));
            if (_server is null)
            {
                _down.Send(() => End(true));
            }
            else if (Connected is not null)
            {
                _down.Send(() => Connected?.Invoke(true));
            }
        });
        Connections = connections;
    }

    /// <summary>Whether neither end has closed the connection, as far as this end knows.</summary>
    public bool IsOpen { get; private set; } = true;

    /// <summary>Whether the server was not listening, so that none of the commands ran.</summary>
    public bool WasRefused { get; private set; }

    /// <summary>Called with true on accept and false on close. Set it right after construction, or never.</summary>
    public Action<bool>? Connected { get; set; }

    /// <summary>Receives the replies to <see cref="Send"/>, and null when the connection closes.</summary>
    public Action<RespReply?>? Unasked { get; set; }

    /// <summary>If set, receives the server's bytes unparsed.</summary>
    public Action<byte[]>? Raw { get; set; }

    /// <summary>The number of calls that await a reply.</summary>
    public int Waiting => _waiting.Count;

    private NodeConnections Connections { get; }

    /// <summary>Connects a client, which has its own machine, to a node.</summary>
    public static VirtualConnection Open(Simulation world, int client, SimulatedMember node) =>
        Between(world, world.Nodes.Count + client, string.Create(CultureInfo.InvariantCulture, $"10.0.1.{client + 1}:{50000 + client}"), node);

    public static VirtualConnection Between(Simulation world, int machine, string address, SimulatedMember member) =>
        new(
            member.Connections, address,
            (toNode, arrive) => world.Network.Send(
                world.Now, toNode ? machine : member.Node.Index, toNode ? member.Node.Index : machine, arrive),
            (delay, action) => world.Queue.At(world.Now + delay, action));

    /// <summary>Queues a command, name first. The callback gets null if the connection closes first.</summary>
    public void Call(IReadOnlyList<string> arguments, Action<RespReply?> answered) => Pipeline([arguments], answered);

    /// <summary>Queues commands that arrive together. The callback gets each one's reply.</summary>
    public void Pipeline(IReadOnlyList<IReadOnlyList<string>> commands, Action<RespReply?> answered)
    {
        if (!IsOpen)
        {
            answered(null);
            return;
        }

        foreach (var _ in commands)
        {
            _waiting.Enqueue(answered);
        }

        Send([.. commands.SelectMany(Encode)]);
    }

    /// <summary>Queues raw bytes. Their replies go to <see cref="Unasked"/>.</summary>
    public void Send(byte[] bytes, Endorsement? endorsement = null) => _up.Send(() =>
    {
        if (_server is { } server)
        {
            server.TakeEndorsement(endorsement);
            Connections.Arrive(server, bytes);
        }
    });

    /// <summary>Closes the connection. Pending commands get no reply, but may still run.</summary>
    public void Close()
    {
        if (IsOpen)
        {
            EndInput();
            End(false);
        }
    }

    /// <summary>Half-closes the connection: replies still arrive.</summary>
    public void EndInput() => _up.Send(() =>
    {
        if (_server is { } server)
        {
            Connections.End(server);
        }

        _up.Stop();
    });

    private static byte[] Encode(IReadOnlyList<string> arguments)
    {
        var text = new StringBuilder();
        text.Append(CultureInfo.InvariantCulture, $"*{arguments.Count}\r\n");
        foreach (var argument in arguments)
        {
            text.Append(CultureInfo.InvariantCulture, $"${argument.Length}\r\n{argument}\r\n");
        }

        return Encoding.Latin1.GetBytes(text.ToString());
    }

    private void Arrive(byte[] bytes)
    {
        if (!IsOpen)
        {
            return;
        }

        if (Raw is not null)
        {
            Raw(bytes);
            return;
        }

        _replies.Feed(bytes);
        while (IsOpen && _replies.TryRead(out var reply))
        {
            if (!_waiting.TryDequeue(out var answered) && (answered = Unasked) is null)
            {
                throw new OracleViolation($"a reply that nobody asked for: {reply.Text}");
            }

            answered(reply);
        }

        if (_replies.Failure is { } failure)
        {
            throw new OracleViolation($"a client cannot read its replies: {failure}");
        }
    }

    private void End(bool refused)
    {
        _down.Stop();
        if (refused)
        {
            _up.Stop();
        }

        if (!IsOpen)
        {
            return;
        }

        (IsOpen, WasRefused) = (false, refused);
        while (_waiting.TryDequeue(out var answered))
        {
            answered(null);
        }

        Connected?.Invoke(false);
        Unasked?.Invoke(null);
    }

    /// <summary>One direction: delivers exactly once and in order, retransmitting until it is stopped.</summary>
    private sealed class Stream(Action<Action> carry, Action<TimeSpan, Action> later)
    {
        private readonly SortedDictionary<long, Action> _sent = [];
        private readonly SortedSet<long> _arrived = [];
        private long _last;
        private long _delivered;
        private bool _stopped;
        private bool _watched;

        public void Send(Action arrive)
        {
            if (_stopped)
            {
                return;
            }

            var number = ++_last;
            _sent.Add(number, arrive);
            carry(() => Arrive(number));
            Watch();
        }

        public void Stop()
        {
            _stopped = true;
            _sent.Clear();
        }

        private void Arrive(long number)
        {
            if (_stopped || number <= _delivered)
            {
                return;
            }

            _arrived.Add(number);
            while (!_stopped && _arrived.Remove(_delivered + 1))
            {
                _sent.Remove(++_delivered, out var arrive);
                arrive!();
            }
        }

        private void Watch()
        {
            if (_watched || _stopped || _sent.Count == 0)
            {
                return;
            }

            _watched = true;
            var newest = _last;
            later(ResendAfter, () =>
            {
                _watched = false;
                foreach (var number in _sent.Keys.Where(number => number <= newest && !_arrived.Contains(number)).ToList())
                {
                    carry(() => Arrive(number));
                }

                Watch();
            });
        }
    }
}
