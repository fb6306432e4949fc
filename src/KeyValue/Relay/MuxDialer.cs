using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>Gives relayed clients streams of one shared connection to each node. Thread-safe.</summary>
/// <param name="dialOwn">Makes the connections, also for the clients that can share none.</param>
/// <param name="time">The clock.</param>
/// <param name="afterRound">Runs an action when an event loop has served its ready clients; null without a loop.
/// </param>
internal sealed class MuxDialer(
    RelayDialer dialOwn, TimeProvider time, Action<Action>? afterRound = null) : IDisposable
{
    /// <summary>A node's answer if it cannot take a shared connection. The search then dials again at once.</summary>
    public const string Refusal = "ERR this node takes no shared connection";

    /// <summary>How long clients get connections of their own after a refusal.</summary>
    private static readonly TimeSpan RefusalLasts = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new();
    private readonly Dictionary<HostPort, MuxConnection> _connections = [];

    /// <inheritdoc cref="MuxConnection.Endorse"/>
    public Func<Endorsement?>? Endorse { get; init; }

    public IRelaySocket? Dial(HostPort address)
    {
        lock (_lock)
        {
            var current = _connections.GetValueOrDefault(address);
            if (current?.TryOpen() is { } stream)
            {
                return stream;
            }

            var socket = dialOwn(address);
            var wasRefused = current?.RefusedAt is { } refusedAt && time.GetElapsedTime(refusedAt) < RefusalLasts;
            return socket is null || wasRefused ? socket : Connect(address, socket);
        }
    }

    /// <summary>Closes the connections that new clients would get. The others close with their last client.</summary>
    public void Dispose()
    {
        lock (_lock)
        {
            foreach (var connection in _connections.Values)
            {
                connection.Dispose();
            }
        }
    }

    private MuxSocket Connect(HostPort address, IRelaySocket socket)
    {
        foreach (var (known, _) in _connections.Where(entry => entry.Value.HasEnded).ToList())
        {
            _connections.Remove(known);
        }

        var connection = _connections[address] = new MuxConnection(socket, time, afterRound) { Endorse = Endorse };
        var first = connection.TryOpen()!;
        connection.Start(address);
        return first;
    }
}
