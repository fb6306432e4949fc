using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Client;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Gateway.Keys;

/// <summary>A port for Redis clients that know nothing of clusters: to them it is one server with all keys.</summary>
public sealed class KeyProxy : IAsyncDisposable
{
    /// <summary>A node that has not answered for so long is taken for frozen, and its connections are ended.</summary>
    public static readonly TimeSpan MostSilence = TimeSpan.FromSeconds(5);

    /// <summary>How long a command waits for a slot whose primary is gone: an election and some.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(10);

    /// <summary>With one more reply of the largest size, a buffer this full still fits in an array.</summary>
    private const long MaxBufferLimit = 1500L << 20;

    private static readonly TimeSpan Round = TimeSpan.FromSeconds(1);

    private readonly Socket _listener;
    private readonly TlsGate? _gate;
    private readonly ILogger _log;
    private readonly TopologyFollower? _topology;
    private readonly ConcurrentDictionary<int, Session> _sessions = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly int _mostClients;
    private readonly Prng _random; // under its own lock
    private readonly Task _accepting;
    private readonly Task _tending;
    private volatile Task _refreshing = Task.CompletedTask;
    private long _commands;
    private int _connections;
    private bool _isReady;

    private KeyProxy(
        Socket listener, GatewayConfig config, TopologyFollower? topology, ILogger log, TimeProvider time, Prng random)
    {
        _topology = topology;
        (_listener, _log, Time, _random, _mostClients) = (listener, log, time, random, config.MaxClients);
        BufferLimit = Math.Min(config.QueryBufferLimit, MaxBufferLimit);
        var options = new ClusterClientOptions { Deadline = Patience, IsDirect = true };
        (options, _gate) = (options with { Dialer = config.Tls?.Dialer }, TlsGate.ForResp(config.Tls));
        Logins = new(config, options, time) { Revoked = CloseSessionsOf };
        _accepting = AcceptAsync();
        _tending = TendAsync(time);
    }

    /// <summary>Where it listens.</summary>
    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndPoint!;

    /// <summary>Clients now.</summary>
    public int Clients => _sessions.Count;

    /// <summary>Clients so far.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>Commands of clients that have gone.</summary>
    public long Commands => Interlocked.Read(ref _commands);

    /// <summary>Redirects and the like that clients did not see.</summary>
    public long Redirects => Logins.Own.RedirectsFollowed;

    /// <summary>Connected to all nodes that serve slots, a second ago at most.</summary>
    public bool IsReady => Volatile.Read(ref _isReady);

    internal NodeLogins Logins { get; }

    /// <summary>Empty until a node has shown its topology. Until then the cluster is taken for sharded.</summary>
    internal SeenCluster Seen => _topology?.Seen ?? SeenCluster.Empty;

    /// <summary>For time-outs.</summary>
    internal TimeProvider Time { get; }

    /// <summary>Bytes of one client's commands, or of its replies, that may wait.</summary>
    internal long BufferLimit { get; }

    internal RoutingPolicies Policies { get; } = new();

    /// <summary>Opens the port; null, and why not.</summary>
    /// <param name="endpoint">To listen on.</param>
    /// <param name="seeds">RESP ports of some nodes.</param>
    /// <param name="password">What nodes ask for; asked of clients too.</param>
    /// <param name="mostClients">One more is told so and closed.</param>
    /// <param name="time">For time-outs.</param>
    /// <param name="random">For RANDOMKEY and the like.</param>
    /// <param name="failure">Why the port cannot be used.</param>
    public static KeyProxy? Listen(
        IPEndPoint endpoint, IReadOnlyList<HostPort> seeds, Func<string> password, int mostClients, TimeProvider time,
        Prng random, out string failure) =>
        Listen(
            endpoint, new GatewayConfig { Seeds = seeds, Password = password, MaxClients = mostClients },
            topology: null, NullLogger.Instance, time, random, out failure);

    internal static KeyProxy? Listen(
        IPEndPoint endpoint, GatewayConfig config, TopologyFollower? topology, ILogger log, TimeProvider time,
        Prng random, out string failure)
    {
        ArgumentNullException.ThrowIfNull(endpoint);
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(endpoint);
            socket.Listen(511);
        }
        catch (SocketException error)
        {
            socket.Dispose();
            failure = error.Message;
            return null;
        }

        failure = "";
        return new KeyProxy(socket, config, topology, log, time, random);
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        _listener.Dispose();
        await _accepting;
        await _tending;
        foreach (var session in _sessions.Values)
        {
            session.Close();
        }

        await Logins.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>The primary or the mode may have changed: asks for the topology, and has new clients wait.</summary>
    internal Task RefreshAsync() => _refreshing = _topology?.RefreshAsync() ?? Task.CompletedTask;

    /// <summary>Ends when a new client can be told apart as one of a standalone or of a sharded cluster.</summary>
    internal Task ModeKnownAsync() =>
        Seen is { Topology.AssignedSlots: 0, IsStandalone: false } ? RefreshAsync() : _refreshing;

    internal ulong Draw()
    {
        lock (_random)
        {
            return _random.Next();
        }
    }

    /// <summary>The client with this id; null if there is none.</summary>
    internal Session? Find(long id) => id == (int)id ? _sessions.GetValueOrDefault((int)id) : null;

    internal void Count(long commands) => Interlocked.Add(ref _commands, commands);

    private void CloseSessionsOf(NodeLogin login)
    {
        foreach (var session in _sessions.Values.Where(session => session.Login == login))
        {
            session.Close();
        }
    }

    private async Task AcceptAsync()
    {
        while (await ClientListener.AcceptAsync(
            _listener, () => Clients < _mostClients, ClientListener.RespRefusal, () => { }) is { } socket)
        {
            _ = ServeAsync(new(socket), Interlocked.Increment(ref _connections));
        }
    }

    private async Task ServeAsync(SecureSocket socket, int id)
    {
        using var session = new Session(this, socket, id);
        var address = socket.RemoteEndPoint;
        try
        {
            _sessions[id] = session;
            if (_gate is null || await _gate.AdmitAsync(socket, _stop.Token))
            {
                await session.RunAsync(_stop.Token);
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            // The client went away, or this gateway does.
        }
        finally
        {
            _sessions.TryRemove(id, out _);
            if (session.HasOverflowed)
            {
                GatewayLog.Limited(_log, $"client {address} is closed: more than {BufferLimit} bytes of its "
                    + "commands or replies are waiting. Send smaller pipelines, or raise client_query_buffer_limit");
            }
        }
    }

    /// <summary>Once a second: the map if there is none, connections to nodes that have none, an end to those of frozen nodes.</summary>
    private async Task TendAsync(TimeProvider time)
    {
        using var timer = new PeriodicTimer(Round, time);
        var seen = Seen;
        try
        {
            do
            {
                Logins.Tend();
                var (before, now) = (seen, seen = Seen);
                var haveSlotsMoved = now.HasMovedSlotsOf(before);
                foreach (var (_, session) in _sessions)
                {
                    session.Follow(now, hasChanged: !ReferenceEquals(before, now), haveSlotsMoved);
                }

                var used = Logins.Own;
                var isKnown = used.Map.Nodes.Count > 0 || await used.RefreshAsync(_stop.Token);
                Volatile.Write(ref _isReady, isKnown && await used.ConnectAsync().WaitAsync(_stop.Token) == used.Map.Nodes.Count);
            }
            while (await timer.WaitForNextTickAsync(_stop.Token));
        }
        catch (OperationCanceledException)
        {
            // Stopped.
        }
    }
}
