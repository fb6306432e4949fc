using Trefoil.Client;
using Trefoil.Http;
using Trefoil.KeyValue.Cluster;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>Waits for a primary for a new or moving connection. It sends no client bytes, so it can retry.</summary>
/// <remarks><paramref name="closed"/> cancels the search and closes the socket that it found.</remarks>
internal sealed class PrimarySearch(
    ShardMember member, ServerStatistics statistics, PrimaryWatch watch, AccessControl access, string client,
    string dialed, CancellationToken closed)
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Slow = TimeSpan.FromMilliseconds(300);

    /// <summary>The timeout if no failover would help, or if the requesting node has other paths to try.</summary>
    private static readonly TimeSpan ShortPatience = TimeSpan.FromSeconds(2);

    private long _began = member.Time.GetTimestamp(); // moves on while a live node has the connection
    private string? _failure;

    /// <summary>This node is the intermediate node of a detour, so it takes no detour itself.</summary>
    public bool IsForNode { get; init; }

    public KeepRequest? Keep { get; init; }

    /// <summary>The primary's reply to the preamble: OK, and its epoch if it was asked for checkpoints.</summary>
    public string Acceptance { get; private set; } = "";

    /// <summary>The connection on which the primary has accepted the client.</summary>
    public (Hop Hop, RespSocket Socket)? Found { get; private set; }

    /// <summary>The error that ends the client's connection.</summary>
    public string? Refusal { get; private set; }

    private TimeSpan Patience => IsForNode || watch.Paths.IsStranded ? ShortPatience : watch.Patience;

    private bool IsOver => closed.IsCancellationRequested || member.Time.GetElapsedTime(_began) > Patience;

    private bool HasEnded => Found is not null || Refusal is not null;

    /// <summary>Ends with a connection, a refusal, or neither if this node may now serve the client itself.</summary>
    public async Task RunAsync(SocketConnector? connector = null)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // off the I/O thread
        var paths = watch.Paths;
        for (var turn = paths.Turn; watch.Changed is var changed && watch.IsStandalone && !watch.IsServing; turn++)
        {
            var direct = paths.Direct;
            if (IsOver || (IsForNode && paths.NeedsDetour && direct is null))
            {
                var cause = (direct is null ? null : _failure) ?? watch.Obstacle;
                Refusal = IsForNode ? Preamble.NotPrimary
                    : $"CLUSTERDOWN No primary within {(int)Patience.TotalSeconds} s: {cause}. "
                    + "Try another node, or see 'trefoil cluster check'";
            }
            else if (direct is not null)
            {
                await DialAsync(direct, connector);
            }

            if (!HasEnded && !IsForNode && paths.Detour(turn) is { } detour)
            {
                await DialAsync(detour, connector);
                paths.Turn = Found is null ? paths.Turn : turn;
            }

            if (HasEnded)
            {
                return;
            }

            await changed;
        }
    }

    private async Task DialAsync(Hop hop, SocketConnector? connector)
    {
        if (!Descriptors.MayConnect())
        {
            statistics.RejectedConnections++;
            Refusal = "ERR max number of clients reached";
            return;
        }

        var address = new HostPort(hop.Node.Endpoints.Host, hop.Node.Endpoints.RespPort);
        var socket = new RespSocket(member.Time, member.Tls?.Dialer)
        {
            ConnectTimeout = ConnectTimeout,
            Connector = connector,
        };
        using var abandon = new CancellationTokenSource();
        var preamble = Preamble.For(access, hop, client, dialed) with { Keep = Keep };
        var asking = AskAsync(socket, address, preamble, abandon.Token);
        var (began, dialedAt) = (_began, member.Time.GetTimestamp());
        while (await Task.WhenAny(asking, watch.Changed) != asking && !watch.Paths.IsBroken(hop))
        {
            // A live node that does not reply is busy, and its own clients wait for it too.
            var isBusy = socket.WasConnected && member.Cluster.HealthOf(hop.Node.Id).State == NodeLiveness.Alive;
            _began = isBusy ? began + (member.Time.GetTimestamp() - dialedAt) : _began;
            if (IsOver)
            {
                break;
            }

            if (member.Time.GetElapsedTime(began) > Slow)
            {
                watch.Paths.Doubt(hop.Node.Id);
            }
        }

        await abandon.CancelAsync();
        var reply = await asking;
        _began = reply is null ? _began : began; // A node that is no primary waits a while before it says so.
        if (reply is { IsError: false })
        {
            closed.UnsafeRegister(static socket => ((RespSocket)socket!).Dispose(), socket);
            (Found, Acceptance) = ((hop, socket), reply.Text ?? "");
            return;
        }

        socket.Dispose();
        watch.Paths.Doubt(hop.Node.Id);
        _failure = $"{address} did not take the connection ({reply?.Text ?? socket.Failure})";
        Refusal = reply?.Text == Preamble.NotPrimary ? null : reply?.Text;
    }

    private static async Task<RespReply?> AskAsync(
        RespSocket socket, HostPort address, Preamble preamble, CancellationToken cancellation) =>
        await socket.DialAsync(address, Timeout.InfiniteTimeSpan, cancellation)
        && await socket.SendAsync(preamble.Encode(), Timeout.InfiniteTimeSpan, cancellation)
            ? await socket.ReceiveAsync(Timeout.InfiniteTimeSpan, cancellation)
            : null;
}
