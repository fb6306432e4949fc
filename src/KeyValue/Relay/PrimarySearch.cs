using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>A connection on which a primary has accepted a client.</summary>
/// <param name="Hop">The node at its other end.</param>
/// <param name="Socket">It is positioned after the reply.</param>
/// <param name="Acceptance">The reply to the preamble.</param>
internal sealed record FoundPrimary(Hop Hop, IRelaySocket Socket, string Acceptance);

/// <summary>Waits for a primary for a new or moving connection. It sends no client bytes, so it can retry.</summary>
/// <remarks><paramref name="closed"/> cancels the search and closes the socket that it found.</remarks>
internal sealed class PrimarySearch(
    IPrimaryView watch, TimeProvider time, RelayDialer dialer, Func<Hop, Preamble> preambleFor, CancellationToken closed)
{
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(300);

    /// <summary>The timeout if no failover would help, or if the requesting node has other paths to try.</summary>
    private static readonly TimeSpan ShortPatience = TimeSpan.FromSeconds(2);

    private readonly RelayPaths _paths = watch.Paths;
    private readonly TaskCompletionSource _turn = new();
    private long _began = time.GetTimestamp(); // moves on while a live node has the connection
    private string? _failure;

    /// <summary>This node is the intermediate node of a detour, so it takes no detour itself.</summary>
    public bool IsForNode { get; init; }

    public FoundPrimary? Found { get; private set; }

    /// <summary>The error that ends the client's connection.</summary>
    public string? Refusal { get; private set; }

    private TimeSpan Patience => IsForNode || _paths.IsStranded ? ShortPatience : watch.Patience;

    private bool IsOver => closed.IsCancellationRequested || time.GetElapsedTime(_began) > Patience;

    private bool HasEnded => Found is not null || Refusal is not null;

    /// <summary>Ends with a connection, a refusal, or neither if this node may now serve the client itself.</summary>
    /// <remarks><paramref name="isUrgent"/> is false for a client that waits for no reply.</remarks>
    public async Task RunAsync(bool isUrgent = true)
    {
        if (IsForNode)
        {
            // It has its turn at the first node. Two nodes that waited for each other's turns would never end.
            await Task.Yield();
            await SearchAsync();
            return;
        }

        var searches = watch.Searches;
        searches.Join(_turn, isUrgent);
        await _turn.Task;
        try
        {
            await Task.Yield(); // off the I/O thread, and off the search that has made room
            _began = Math.Max(_began, searches.FoundAt);
            await SearchAsync();
            searches.FoundAt = Found is null ? searches.FoundAt : time.GetTimestamp();
        }
        finally
        {
            searches.Leave();
        }
    }

    /// <summary>The client of a search that was not urgent has sent a command.</summary>
    public void Hurry() => watch.Searches.Hurry(_turn);

    private async Task SearchAsync()
    {
        for (var turn = _paths.Turn; watch.Changed is var changed && watch.MustRelay; turn++)
        {
            await TryDirectAsync();
            if (!HasEnded && !IsForNode && _paths.Detour(turn) is { } detour)
            {
                await DialAsync(detour);
                _paths.Turn = Found is null ? _paths.Turn : turn;
            }

            if (HasEnded)
            {
                return;
            }

            await changed;
        }
    }

    private async Task TryDirectAsync()
    {
        var direct = _paths.Direct;
        var isDeadEnd = IsForNode && direct is null && _paths.NeedsDetour;
        if (IsOver || isDeadEnd)
        {
            Refusal = IsForNode ? Preamble.NotPrimary : NoPrimary(direct is null ? null : _failure);
        }
        else if (direct is not null)
        {
            await DialAsync(direct);
        }
    }

    private string NoPrimary(string? cause) =>
        $"CLUSTERDOWN No primary within {(int)Patience.TotalSeconds} s: {cause ?? watch.Obstacle}. "
        + "Try another node, or see 'trefoil cluster check'";

    private async Task DialAsync(Hop hop)
    {
        var address = new HostPort(hop.Node.Endpoints.Host, hop.Node.Endpoints.RespPort);
        if (dialer(address) is not { } socket)
        {
            Refusal = "ERR max number of clients reached";
            return;
        }

        var reply = await AskAsync(socket, address, hop);
        if (reply is { IsError: false })
        {
            closed.UnsafeRegister(static socket => ((IRelaySocket)socket!).Dispose(), socket);
            Found = new(hop, socket, reply.Text ?? "");
            return;
        }

        socket.Dispose();
        if (socket is MuxSocket && reply?.Text == MuxDialer.Refusal)
        {
            await DialAsync(hop);
            return;
        }

        _paths.Doubt(hop.Node.Id);
        _failure = $"{address} did not take the connection ({reply?.Text ?? socket.Failure})";
        Refusal = reply?.Text == Preamble.NotPrimary ? null : reply?.Text;
    }

    /// <summary>Waits for the reply to the preamble until the path breaks or the search is over.</summary>
    private async Task<RespReply?> AskAsync(IRelaySocket socket, HostPort address, Hop hop)
    {
        var asking = socket.AskAsync(address, preambleFor(hop).Encode());
        var (began, dialedAt) = (_began, time.GetTimestamp());
        while (await Task.WhenAny(asking, watch.Changed) != asking && !_paths.IsBroken(hop))
        {
            // A live node that does not reply is busy, and its own clients wait for it too.
            var isBusy = socket.WasConnected && _paths.IsAlive(hop.Node);
            _began = isBusy ? began + (time.GetTimestamp() - dialedAt) : _began;
            if (IsOver)
            {
                break;
            }

            if (time.GetElapsedTime(began) > Slow)
            {
                _paths.Doubt(hop.Node.Id);
            }
        }

        socket.Abandon();
        var reply = await asking;
        _began = reply is null ? _began : began; // A node that is no primary waits a while before it says so.
        return reply;
    }
}
