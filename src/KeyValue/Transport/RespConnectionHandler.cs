using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.Http;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>Admits and closes a Kestrel client. A <see cref="PipePump"/> carries its bytes.</summary>
internal sealed class RespConnectionHandler(KeyValueServer server) : ConnectionHandler
{
    public override async Task OnConnectedAsync(ConnectionContext connection)
    {
        // Off the caller's thread, which may hold a lock: with inline scheduling the pump would run on it.
        var commands = server.Open(
            Text(connection.RemoteEndPoint), Text(connection.LocalEndPoint),
            () => ThreadPool.UnsafeQueueUserWorkItem(Abort, connection));
        var client = commands.Client;
        var bell = new MailBell(connection.Transport.Input);
        client.Wake = bell.Ring;
        var seat = ClientDoor.SeatAt(server);
        if (seat == Seat.None)
        {
            server.Statistics.RejectedConnections++;
            await connection.Transport.Output.WriteAsync(ClientListener.RespRefusal);
            return;
        }

        if (seat == Seat.Spare)
        {
            client.Route.ReserveForOperators(() => server.Statistics.RejectedConnections++);
        }

        server.Statistics.Connections++;
        server.Clients.Add(client);
        var query = new QueryBuffer();
        using var gone = connection.ConnectionClosed.UnsafeRegister(static client => ((Connection)client!).Blocked?.Abandon(), client);

        // Kestrel waits for every connection when it stops, also for one that came after the others were dropped.
        using var stopping = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>()
            .ConnectionClosedRequested.UnsafeRegister(static client => ((Connection)client!).Abort(), client);
        try
        {
            KeepAlive(connection.Features.GetRequiredFeature<IConnectionSocketFeature>().Socket);
            await new PipePump(server, connection, commands, query, bell).RunAsync();
        }
        catch (Exception failure) when (failure is IOException or OperationCanceledException or SocketException)
        {
            // The client disconnected or was closed, which is a normal end. Unsent replies must not keep it open.
            connection.Abort();
        }
#pragma warning disable CA1031 // As in the epoll loop: a fault in one command costs its connection, not the server.
        catch (Exception fault)
#pragma warning restore CA1031
        {
            server.Report(fault);
        }
        finally
        {
            server.Clients.Remove(client);
            query.Dispose();
            client.Output.Dispose();
        }
    }

    private void KeepAlive(Socket socket)
    {
        // Linux takes at most 32767 seconds.
        if (Math.Min(server.Settings.TcpKeepAliveSeconds, short.MaxValue) is > 0 and var seconds)
        {
            socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, seconds);
            socket.SetSocketOption(
                SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, Math.Max(1, seconds / 3));
            socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        }
    }

    private static void Abort(object? connection) => ((ConnectionContext)connection!).Abort();

    private static string Text(EndPoint? point) => point?.ToString() ?? "";
}

/// <summary>Wakes a pump from any wait, on a pool thread. Inline scheduling would run it on the sender's.</summary>
internal sealed class MailBell(System.IO.Pipelines.PipeReader input)
{
    private volatile TaskCompletionSource _rung = NewSource();

    /// <summary>Completes with the first <see cref="Ring"/> since <see cref="Reset"/>.</summary>
    public Task Rung => _rung.Task;

    public void Ring() => ThreadPool.UnsafeQueueUserWorkItem(
        static bell =>
        {
            bell._rung.TrySetResult();
            bell.Cancel();
        },
        this,
        preferLocal: false);

    /// <summary>Call before checking the inbox.</summary>
    public void Reset()
    {
        if (_rung.Task.IsCompleted)
        {
            _rung = NewSource();
        }
    }

    private void Cancel() => input.CancelPendingRead();

    private static TaskCompletionSource NewSource() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
