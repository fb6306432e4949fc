using Trefoil.KeyValue.Server;

namespace Trefoil.KeyValue.Transport;

/// <summary>What a new connection gets.</summary>
internal enum Seat
{
    Ordinary,

    /// <summary>One beyond <c>maxclients</c>, which only a peer or an operator's tool may keep.</summary>
    Spare,

    None,
}

/// <summary>Applies <c>maxclients</c>, and keeps room beyond it so that a full node can still be managed.</summary>
internal static class ClientDoor
{
    /// <summary>Enough for three connections from each node of a large cluster.</summary>
    private const int SpareSeats = 256;

    public static Seat SeatAt(KeyValueServer server) =>
        (server.Clients.Count - server.Settings.MaxClients) switch
        {
            < 0 => Seat.Ordinary,
            < SpareSeats => Seat.Spare,
            _ => Seat.None,
        };

    /// <summary>Opens and registers a client of an event loop; null if the caller must refuse it.</summary>
    public static EpollConnection? Admit(KeyValueServer server, bool isShortOfDescriptors, Func<EpollConnection> open)
    {
        using var admitting = server.Threads.Admission.EnterScope();
        var seat = SeatAt(server);
        if (seat == Seat.None)
        {
            server.Statistics.RejectedConnections++;
            return null;
        }

        var connection = open();
        if (seat == Seat.Spare || isShortOfDescriptors)
        {
            connection.Client.Route.ReserveForOperators(() => server.Statistics.RejectedConnections++);
        }

        server.Statistics.Connections++;
        server.Clients.Add(connection.Client);
        return connection;
    }
}
