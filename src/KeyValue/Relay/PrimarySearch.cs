using Trefoil.Client;
using Trefoil.Http;
using Trefoil.KeyValue.Connections;
using Trefoil.KeyValue.Server;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Relay;

/// <summary>Waits for a primary on behalf of a new connection. It sends none of the client's bytes, so it may retry.</summary>
internal sealed class PrimarySearch(Connection client, KeyValueServer server, CancellationToken closed)
{
    private static readonly TimeSpan StepTimeout = TimeSpan.FromSeconds(3);

    private readonly PrimaryWatch _watch = server.Primary;
    private readonly long _began = server.Time.GetTimestamp();
    private string? _failure;

    /// <summary>The connection to a primary that has accepted the client.</summary>
    public RelayLink? Link { get; private set; }

    /// <summary>The error that ends the client's connection.</summary>
    public string? Refusal { get; private set; }

    private bool IsOver => closed.IsCancellationRequested || server.Time.GetElapsedTime(_began) > _watch.Patience;

    /// <summary>Ends with a link, with a refusal, or with neither if this node may now serve the client itself.</summary>
    public async Task RunAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding); // off the I/O thread
        while (_watch.Changed is var changed && _watch.IsStandalone && !_watch.IsServing)
        {
            var primary = _watch.Primary is { } known && known.Id != server.Cluster.Self ? known : null;
            if (IsOver)
            {
                var cause = (primary is null ? null : _failure) ?? _watch.Obstacle;
                Refusal = $"CLUSTERDOWN No primary within {(int)_watch.Patience.TotalSeconds} s: {cause}. "
                    + "Try another node, or see 'trefoil cluster check'";
            }
            else if (primary is not null)
            {
                await DialAsync(primary);
            }

            if (Link is not null || Refusal is not null)
            {
                return;
            }

            await changed;
        }
    }

    private async Task DialAsync(NodeRecord primary)
    {
        if (!Descriptors.MayConnect())
        {
            server.Statistics.RejectedConnections++;
            Refusal = "ERR max number of clients reached";
            return;
        }

        var address = new HostPort(primary.Endpoints.Host, primary.Endpoints.RespPort);
        var socket = new RespSocket(server.Time, server.Tls?.Dialer);
        using var abandon = new CancellationTokenSource();
        var asking = AskAsync(socket, address, Preamble.For(client, primary.Id), abandon.Token);
        while (await Task.WhenAny(asking, _watch.Changed) != asking && !IsOver && !_watch.IsLost(primary))
        {
        }

        await abandon.CancelAsync();
        var reply = await asking;
        if (reply is { IsError: false })
        {
            Link = new(client, primary, socket, closed);
            return;
        }

        socket.Dispose();
        _failure = $"{address} did not take the connection ({reply?.Text ?? socket.Failure})";
        Refusal = reply?.Text == Preamble.NotPrimary ? null : reply?.Text;
    }

    private static async Task<RespReply?> AskAsync(
        RespSocket socket, HostPort address, Preamble preamble, CancellationToken cancellation) =>
        await socket.DialAsync(address, StepTimeout, cancellation)
        && await socket.SendAsync(preamble.Encode(), StepTimeout, cancellation)
            ? await socket.ReceiveAsync(StepTimeout, cancellation)
            : null;
}
