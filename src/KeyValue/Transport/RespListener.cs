using System.Net;
using System.Net.Sockets;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>The transport of the RESP port.</summary>
internal enum RespTransport
{
    /// <summary>Epoll on Linux, Kestrel elsewhere.</summary>
    Auto,

    /// <summary>Custom epoll event loops, one per I/O thread (Linux).</summary>
    Epoll,

    /// <summary>A dedicated Kestrel host with inline scheduling.</summary>
    Kestrel,
}

/// <summary>The RESP port: listens from <see cref="StartAsync"/> until it is disposed.</summary>
internal sealed class RespListener : IAsyncDisposable
{
    private readonly Func<ValueTask> _stop;

    private RespListener(Func<ValueTask> stop, IPEndPoint endpoint) => (_stop, Endpoint) = (stop, endpoint);

    /// <summary>The bound endpoint, with the actual port if 0 was requested.</summary>
    public IPEndPoint Endpoint { get; }

    /// <summary>For the Kestrel transport, makes sockets complete on their one polling thread.</summary>
    /// <remarks>Call it before the process uses any socket. It affects all sockets of the process, so skip it if other
    /// sockets must not share that thread.</remarks>
    public static void ConfigureSockets()
    {
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS", "1");
        Environment.SetEnvironmentVariable("DOTNET_SYSTEM_NET_SOCKETS_THREAD_COUNT", "1");
    }

    /// <summary>Listens on <paramref name="endpoint"/>.</summary>
    /// <exception cref="IOException">The address is in use or not local.</exception>
    public static async Task<RespListener> StartAsync(
        KeyValueServer server, IPEndPoint endpoint, CancellationToken cancellation, RespTransport transport = RespTransport.Auto)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(server.Settings.IoThreads, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(server.Settings.IoThreads, CommandThreads.Max);
        if (transport == RespTransport.Kestrel || (transport == RespTransport.Auto && !OperatingSystem.IsLinux()))
        {
            server.Transport = "kestrel";
            if (server.Settings.IoThreads > 1)
            {
                server.Warn("io_threads has no effect on this system: several threads need Linux");
            }

            var kestrel = await KestrelTransport.StartAsync(server, endpoint, cancellation);
            return new RespListener(kestrel.DisposeAsync, endpoint);
        }

        server.Transport = "epoll";
        var listener = Listen(endpoint);
        var epoll = new EpollTransport(server, [listener, .. ListenOnDataPort(server, listener)]);
        return new RespListener(
            () =>
            {
                epoll.Dispose();
                return ValueTask.CompletedTask;
            },
            (IPEndPoint)listener.LocalEndPoint!);
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => _stop();

    private static Socket[] ListenOnDataPort(KeyValueServer server, Socket listener)
    {
        try
        {
            return server.Primary.DataPort is > 0 and var port
                ? [Listen(new(((IPEndPoint)listener.LocalEndPoint!).Address, port))]
                : [];
        }
        catch (IOException error)
        {
            listener.Dispose();
            throw new DataPortException(error);
        }
    }

    private static Socket Listen(IPEndPoint endpoint)
    {
        var socket = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            // SocketOptionName.ReuseAddress also sets SO_REUSEPORT, so a second server would silently share the port.
            socket.Blocking = false;
            socket.Bind(endpoint);
            socket.Listen(511);
            return socket;
        }
        catch (SocketException error)
        {
            socket.Dispose();
            throw new IOException(error.Message, error);
        }
    }
}

/// <summary>It is the data port, not the RESP port, that cannot be bound.</summary>
internal sealed class DataPortException(IOException cause) : IOException(cause.Message, cause);
