using System.Buffers;
using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Trefoil.Client;
using Trefoil.Http;
using Trefoil.KeyValue.Server;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Sentinel;

/// <summary>The Sentinel port: listens from when the node has joined until it is disposed.</summary>
internal sealed class SentinelListener : IAsyncDisposable
{
    /// <summary>No command of this port comes near it.</summary>
    private const int MaxCommandBytes = 64 * 1024;

    private readonly KeyValueServer _server;
    private readonly ConnectionPool _links;
    private readonly SentinelCommand _sentinel;
    private readonly ConcurrentDictionary<ConnectionContext, bool> _clients = new();
    private readonly TaskCompletionSource _joined = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private HttpHost? _host;

    private SentinelListener(KeyValueServer server, string name)
    {
        var login = new ClusterClientOptions
        {
            Password = () => server.Settings.PeerPassword,
            NodePassword = server.Guard.Access.NodePassword,
            Dialer = server.Tls?.Dialer,
            IsLocal = true,
        };
        (_server, _links) = (server, new(login, server.Time));
        _sentinel = new(server, name, _links);
    }

    /// <summary>Binds the Sentinel port.</summary>
    /// <exception cref="IOException">The address is in use or not local.</exception>
    public static async Task<SentinelListener> StartAsync(
        KeyValueServer server, IPEndPoint endpoint, string name, CancellationToken cancellation)
    {
        var listener = new SentinelListener(server, name);
        var transport = new ClientListener(new(), ClientListener.RespRefusal, server.Settings.MaxClients)
        {
            From = listener._joined.Task,
        };
        var options = new HttpHostOptions(endpoint, transport, listen => listen.Run(listener.ServeAsync))
        {
            Tls = TlsGate.ForResp(server.Tls),
            StopDeadline = TimeSpan.Zero,
        };
        listener.OpenIfJoined();
        listener._host = await HttpHost.StartAsync(options, cancellation);
        server.Cluster.TopologyChanged += listener.Wake;
        listener.OpenIfJoined();
        return listener;
    }

    /// <summary>Opens the server's data port and publishes both ports. Call it before the server listens, or its first
    /// tick would withdraw what an earlier process has published.</summary>
    public static void Announce(KeyValueServer server, int port, int dataPort)
    {
        server.Primary.DataPort = dataPort;
        server.Member.Published.Set(NodeSettings.SentinelPort, port.ToString(CultureInfo.InvariantCulture));
        server.Member.Published.Set(NodeSettings.DataPort, dataPort.ToString(CultureInfo.InvariantCulture));
    }

    public async ValueTask DisposeAsync()
    {
        _server.Cluster.TopologyChanged -= Wake;
        await _host!.DisposeAsync();
        await _links.DisposeAsync();
    }

    /// <summary>The next whole command, or null. After malformed input, <paramref name="error"/> says why.</summary>
    private static string[]? Parse(CommandParser parser, ref ReadOnlySpan<byte> input, out string? error)
    {
        for (error = null; !input.IsEmpty;)
        {
            var status = parser.Read(input, out var consumed);
            var bytes = parser.Line ?? input;
            input = input[consumed..];
            if (status == ParseStatus.Command)
            {
                var words = new string[parser.Count];
                for (var i = 0; i < words.Length; i++)
                {
                    words[i] = Encoding.Latin1.GetString(bytes.Slice(parser.Ranges[i].Start, parser.Ranges[i].Length));
                }

                return words;
            }

            if (status == ParseStatus.Error || consumed == 0)
            {
                error = status == ParseStatus.Error ? parser.Error
                    : input.Length > MaxCommandBytes ? "ERR Protocol error: the command is too long for a sentinel"
                    : null;
                break;
            }
        }

        return null;
    }

    /// <summary>Off the publisher's thread, which must not be delayed.</summary>
    private void Wake() => ThreadPool.UnsafeQueueUserWorkItem(
        static listener =>
        {
            listener.OpenIfJoined();
            foreach (var (client, _) in listener._clients)
            {
                client.Transport.Input.CancelPendingRead();
            }
        },
        this,
        preferLocal: false);

    /// <summary>Some clients ask the next sentinel only if they cannot connect, and not after an error reply.</summary>
    private void OpenIfJoined()
    {
        var awaitsCluster = _server.Primary.IsStandalone && _sentinel.View is null;
        if (!awaitsCluster)
        {
            _joined.TrySetResult();
        }
    }

    private async Task ServeAsync(ConnectionContext connection)
    {
        using var reply = new RespWriter();
        var session = new SentinelSession(
            _server, _sentinel, reply, (connection.RemoteEndPoint as IPEndPoint)?.Address);
        var parser = new CommandParser { Limits = new() { MaxBulk = MaxCommandBytes } };
        _clients[connection] = true;
        try
        {
            for (var isOpen = true; isOpen;)
            {
                var read = await connection.Transport.Input.ReadAsync();
                var (bytes, used, error) = (read.Buffer.ToArray(), 0, (string?)null);
                session.Subscriptions.Announce();
                while (!session.IsOver && Next() is { } words)
                {
                    await session.RunAsync(words);
                }

                if (error is not null)
                {
                    reply.Error(error);
                }

                connection.Transport.Input.AdvanceTo(read.Buffer.GetPosition(used), read.Buffer.End);
                await connection.Transport.Output.WriteAsync(reply.WrittenMemory);
                reply.Drain(reply.Length);
                isOpen = error is null && !session.IsOver && !read.IsCompleted;

                string[]? Next()
                {
                    ReadOnlySpan<byte> rest = bytes.AsSpan(used);
                    var words = Parse(parser, ref rest, out error);
                    used = bytes.Length - rest.Length;
                    return words;
                }
            }
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or SocketException)
        {
            connection.Abort(); // The client has gone, which is a normal end.
        }
        finally
        {
            _clients.TryRemove(connection, out _);
        }
    }
}
