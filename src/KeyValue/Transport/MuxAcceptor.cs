using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.KeyValue.Relay;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>The shared connections that one event loop has accepted, and the clients in them.</summary>
/// <remarks>Reading a connection only queues its streams, and the loop runs their commands afterwards. So a busy
/// script never keeps the other clients of its relay from being read.</remarks>
internal sealed class MuxAcceptor(KeyValueServer server, EpollLoop loop, int loopIndex) : ISharedLinks
{
    /// <summary>These connections do not count as clients. A relay that is refused opens one for each client.</summary>
    private const int MostConnections = 1024;

    private readonly Dictionary<int, AcceptedMux> _connections = [];
    private readonly HashSet<MuxChannel> _channels = [];
    private readonly Queue<MuxChannel> _signaled = new();
    private readonly List<AcceptedMux> _dirty = [];
    private readonly HashSet<AcceptedMux> _closing = [];

    public IEnumerable<EpollConnection> Clients => _channels.Select(static channel => channel.Connection!);

    /// <summary>The number of streams that have events.</summary>
    public int Signaled => _signaled.Count;

    public ServingGate Gate => server.Gate;

    public bool HasRoom => _connections.Count < MostConnections;

    /// <summary>Takes over a socket that has sent the greeting.</summary>
    public void Add(SocketChannel socket, string address, string localAddress)
    {
        var accepted = "+OK\r\n"u8.ToArray();
        var shared = _connections[socket.Descriptor] = new AcceptedMux(socket, address, localAddress, this);
        MarkDirty(shared);
        if (socket.Send(accepted) < accepted.Length)
        {
            _closing.Add(shared);
        }
    }

    public void OnReady(int descriptor, int events)
    {
        if (!_connections.TryGetValue(descriptor, out var shared))
        {
            return;
        }

        try
        {
            MarkDirty(shared);
            shared.OnReady(events, loop.Shared);
        }
        catch (InvalidDataException error)
        {
            server.Member.Warn($"the shared connection from {shared.Address} is closed: {error.Message}");
            _closing.Add(shared);
        }
    }

    /// <summary>Admits a stream like a new socket from the relay's machine.</summary>
    public void Accept(AcceptedMux shared, MuxStream stream)
    {
        var connection = ClientDoor.Admit(server, isShortOfDescriptors: false, () =>
        {
            var channel = new MuxChannel(stream, shared, this) { Port = server.Threads.Ports.Take() };
            var host = shared.Address[..(shared.Address.LastIndexOf(':') + 1)];
            server.Threads.Add(loopIndex);
            _channels.Add(channel);
            return channel.Connection = new(channel, $"{host}{channel.Port}", shared.LocalAddress, server, loop);
        });
        if (connection is null)
        {
            stream.Write(ClientListener.RespRefusal);
            stream.Dispose();
        }
    }

    public void Remove(MuxChannel channel)
    {
        _channels.Remove(channel);
        server.Threads.Ports.Return(channel.Port);
    }

    public void Signal(MuxChannel channel) => _signaled.Enqueue(channel);

    public MuxChannel? NextSignaled()
    {
        _signaled.TryDequeue(out var channel);
        channel?.IsSignaled = false;
        return channel;
    }

    public void MarkDirty(AcceptedMux shared)
    {
        if (!shared.IsDirty)
        {
            shared.IsDirty = true;
            _dirty.Add(shared);
        }
    }

    /// <summary>Sends each connection's output in one write. False if that leaves work for the loop's thread.</summary>
    public bool Flush()
    {
        foreach (var shared in _dirty)
        {
            shared.IsDirty = false;
            shared.Flush();
            if (shared.MustClose && !shared.IsClosed)
            {
                _closing.Add(shared);
            }
        }

        _dirty.Clear();
        return _closing.Count == 0 && _signaled.Count == 0;
    }

    /// <summary>At the end of a round: closes the connections that have ended, or all.</summary>
    public void Close(bool all)
    {
        if (all)
        {
            _closing.UnionWith(_connections.Values);
        }

        if (_closing.Count == 0)
        {
            return;
        }

        foreach (var shared in _closing)
        {
            _connections.Remove(shared.Descriptor);
            server.Threads.Release(loopIndex);
            shared.Dispose();
        }

        _closing.Clear();
    }
}
