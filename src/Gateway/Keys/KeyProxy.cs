using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Client;
using Trefoil.Http;
using Trefoil.KeyValue.Relay;
using Trefoil.Primitives;
using Trefoil.Security;

namespace Trefoil.Gateway.Keys;

/// <summary>A port for Redis clients without cluster support. It presents the cluster as a single server.</summary>
internal sealed class KeyProxy : IAsyncDisposable
{
    /// <summary>A node that is silent for this long is considered frozen, and its connections are closed.</summary>
    public static readonly TimeSpan MostSilence = TimeSpan.FromSeconds(5);

    /// <summary>How long a command waits for a slot without a primary: an election plus a margin.</summary>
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
    private readonly PrimaryDialers _dialers;
    private readonly int _mostClients;
    private readonly Prng _random; // under its own lock
    private readonly Task _accepting;
    private readonly Task _tending;
    private volatile Task _refreshing = Task.CompletedTask;
    private long _commands;
    private long _overflows;
    private int _connections;
    private bool _isReady;

    private KeyProxy(
        Socket listener, GatewayConfig config, TopologyFollower? topology, ILogger log, TimeProvider time, Prng random)
    {
        _topology = topology;
        (_listener, _log, Time, _random, _mostClients) = (listener, log, time, random, config.MaxClients);
        Output = new(Math.Min(config.QueryBufferLimit, MaxBufferLimit), time);
        var options = new ClusterClientOptions { Deadline = Patience, IsDirect = true };
        (options, _gate) = (options with { Dialer = config.Tls?.Dialer }, TlsGate.ForResp(config.Tls));
        Logins = new(config, options, time) { Revoked = CloseSessionsOf };
        Primary = new(this);
        _dialers = new(config.Tls?.Dialer, time);
        topology?.Changed += FollowPrimary;
        _accepting = AcceptAsync();
        _tending = TendAsync(time);
    }

    /// <summary>The listening address.</summary>
    public IPEndPoint EndPoint => (IPEndPoint)_listener.LocalEndPoint!;

    /// <summary>The number of connected clients.</summary>
    public int Clients => _sessions.Count;

    /// <summary>The total number of client connections so far.</summary>
    public int Connections => Volatile.Read(ref _connections);

    /// <summary>The number of commands sent by clients that have disconnected.</summary>
    public long Commands => Interlocked.Read(ref _commands);

    /// <summary>The number of redirects followed on behalf of clients.</summary>
    public long Redirects => Logins.Own.RedirectsFollowed;

    /// <summary>Whether it was connected to every slot-serving node at the last check, made once a second.</summary>
    public bool IsReady => Volatile.Read(ref _isReady);

    internal NodeLogins Logins { get; }

    internal PrimaryFollower Primary { get; }

    /// <summary>Makes the sockets of relayed clients.</summary>
    internal RelayDialer Dial => _dialers.Dial;

    /// <summary>Empty until a node has sent its topology. Until then the cluster is assumed to be sharded.</summary>
    internal SeenCluster Seen => _topology?.Seen ?? SeenCluster.Empty;

    internal TimeProvider Time { get; }

    internal ClientOutput Output { get; }

    /// <summary>The number of clients that were closed for their buffered commands or output.</summary>
    internal long Overflows => Interlocked.Read(ref _overflows);

    internal RoutingPolicies Policies { get; } = new();

    /// <summary>Opens the port, or returns null and the reason. <paramref name="seeds"/> are RESP addresses of some
    /// nodes. <paramref name="password"/> is the nodes' password, which clients must supply too. A client beyond
    /// <paramref name="mostClients"/> gets an error and is disconnected.</summary>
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

        _dialers.Dispose();
        await Logins.DisposeAsync();
        _stop.Dispose();
    }

    /// <summary>Refreshes the topology after a possible change of primary or mode. New clients wait for it.</summary>
    internal Task RefreshAsync() => _refreshing = _topology?.RefreshAsync() ?? Task.CompletedTask;

    /// <summary>Completes once it is known whether a new client faces a standalone or a sharded cluster.</summary>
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

    private void FollowPrimary(SeenCluster seen)
    {
        foreach (var (_, session) in _sessions)
        {
            session.FollowPrimary(seen);
        }
    }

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
            // The client disconnected, or the gateway is stopping.
        }
        finally
        {
            _sessions.TryRemove(id, out _);
            if (session.Overflow is { } reason)
            {
                Interlocked.Increment(ref _overflows);
                GatewayLog.Limited(_log, $"client {address} is closed: {reason}");
            }
        }
    }

    /// <summary>Every second: fetches a missing map, opens missing connections and closes frozen ones.</summary>
    private async Task TendAsync(TimeProvider time)
    {
        using var timer = new PeriodicTimer(Round, time);
        var seen = Seen;
        try
        {
            do
            {
                Logins.Tend();
                Output.Budget.Tend();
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
