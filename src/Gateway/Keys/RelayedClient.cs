using System.Net.Sockets;
using Trefoil.KeyValue.Relay;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>Passes a client to the primary of a standalone cluster, and to each next one, as a node's relay does.</summary>
internal sealed class RelayedClient(KeyProxy proxy, SecureSocket client, Action evict) : IDisposable
{
    /// <summary>Reads in a row, after which a busy client lets the thread serve other sockets.</summary>
    private const int MaxRounds = 64;

    private readonly PrimaryFollower _primary = proxy.Primary;
    private readonly RelayedReplies _replies = new(client, proxy.Output, evict);
    private readonly Lock _following = new();
    private readonly CancellationTokenSource _closed = new();
    private readonly SemaphoreSlim _sending = new(0, 1); // also held while there is no link
    private readonly (string Client, string Dialed) _addresses =
        ($"{client.RemoteEndPoint}", $"{client.Socket.LocalEndPoint}");

    private volatile RelayLink? _link;
    private volatile PrimarySearch? _idleSearch;
    private volatile bool _inputEnded;
    private (RelayLink? Link, long Since) _broken;

    /// <summary>Returns when the connection must close, with the error for a client that has reached no primary.</summary>
    /// <param name="session">Rebuilds what the client has set up at the gateway.</param>
    /// <param name="receive">The client's next bytes, valid until the next call; none at the end of its input.</param>
    public async Task<string?> RunAsync(Replay session, Func<ValueTask<ReadOnlyMemory<byte>>> receive)
    {
        var keep = _primary.NewRequest(session.Silent);
        if (await LinkAsync(keep, isUrgent: true, unkept: keep is null ? session : null) is { } refusal)
        {
            return refusal;
        }

        var replying = _replies.RunAsync(Close);
        var sending = SendAsync(receive);
        await FollowAsync(keep is null ? [] : session.Input);
        _replies.End();
        await replying;
        Close();
        await sending;
        return null;
    }

    /// <summary>Ends a link to a node that is no longer the primary. TCP would not notice a frozen one.</summary>
    public void Follow(SeenCluster seen)
    {
        if (_link is not { } link || (seen.IsStandalone && !_primary.Paths.IsBroken(link.Hop)))
        {
            return;
        }

        lock (_following)
        {
            _broken = _broken.Link == link ? _broken : (link, proxy.Time.GetTimestamp());
            var mayEndItself = !seen.IsStandalone || _primary.Paths.IsHandingOver(link.Hop);
            if (mayEndItself && proxy.Time.GetElapsedTime(_broken.Since) < PrimaryWatch.Grace)
            {
                return;
            }
        }

        link.Stop();
    }

    /// <summary>Ends the connection at once. Any thread.</summary>
    public void Close()
    {
        _closed.Cancel();
        _link?.Stop();
        client.Dispose();
    }

    /// <summary>Neither the token source nor the semaphore has a handle, and other threads may still use them.</summary>
    public void Dispose()
    {
        _link?.Stop();
        _replies.CloseAccount();
    }

    /// <summary>Gives each link its first input, and decides at its end where the client goes.</summary>
    private async Task FollowAsync(byte[] input)
    {
        while (_link is { } link)
        {
            await link.SendAsync(input);
            if (_inputEnded)
            {
                link.EndInput();
            }

            _sending.Release();
            await link.Ended;
            await _sending.WaitAsync();
            _link = null;
            if (!_closed.IsCancellationRequested && link.Decide() is LinkEnd.Move move && move.IsAllowed(_inputEnded))
            {
                input = move.Input;
                await LinkAsync(move.Keep, isUrgent: move.From != LinkState.Idle);
                if (move.From == LinkState.InFlight && _inputEnded)
                {
                    Close();
                }
            }
        }

        _sending.Release();
    }

    /// <summary>Finds the primary and sets the link; else returns the error.</summary>
    /// <param name="keep">For the preamble.</param>
    /// <param name="isUrgent">The client waits for a reply.</param>
    /// <param name="unkept">A session for a primary that knows no silent commands.</param>
    private async Task<string?> LinkAsync(KeepRequest? keep, bool isUrgent, Replay? unkept = null)
    {
        var ended = new CancellationTokenSource();
        using var closing = _closed.Token.UnsafeRegister(_ => ended.Cancel(), null);
        var search = new PrimarySearch(_primary, proxy.Time, proxy.Dial, hop => PreambleFor(hop, keep), ended.Token);
        var searching = search.RunAsync(isUrgent);
        _idleSearch = isUrgent ? null : search;
        await searching;
        _idleSearch = null;
        if (search.Found is not { } primary)
        {
            return search.Refusal ?? "TRYAGAIN the cluster has just become sharded: connect again";
        }

        if (unkept is not null && await RebuildAsync(primary.Socket, unkept) is { } refusal)
        {
            await ended.CancelAsync();
            return refusal;
        }

        var link = _link = _replies.Attach(() => new RelayLink(_replies, primary, ended, keep, proxy.Time));
        link.Start();
        Follow(proxy.Seen); // The primary may have changed since it replied.
        return null;
    }

    private Preamble PreambleFor(Hop hop, KeepRequest? keep) =>
        new(hop.Node.Id, Preamble.NoProof, _addresses.Client, _addresses.Dialed, hop.IsDetour, keep?.Now(proxy.Time));

    /// <summary>Runs the session's commands and drops their replies. Returns the first error.</summary>
    private static async Task<string?> RebuildAsync(IRelaySocket primary, Replay session)
    {
        const string Lost = "UNREACHABLE the primary has closed the connection";
        var (replies, buffer) = (new RespReplyReader(), new byte[1024]);
        try
        {
            for (var sent = 0; sent < session.Input.Length;)
            {
                sent += await primary.WriteAsync(session.Input.AsMemory(sent));
            }

            for (var left = session.Silent; left > 0;)
            {
                if (replies.TryRead(out var reply))
                {
                    if (reply.IsError)
                    {
                        return reply.Text;
                    }

                    left--;
                }
                else if (await primary.ReadAsync(buffer) is > 0 and var count)
                {
                    replies.Feed(buffer.AsSpan(0, count));
                }
                else
                {
                    return Lost;
                }
            }

            return null;
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            return Lost;
        }
    }

    private async Task SendAsync(Func<ValueTask<ReadOnlyMemory<byte>>> receive)
    {
        try
        {
            for (var round = 1; !_inputEnded && !_closed.IsCancellationRequested; round++)
            {
                var bytes = await receive();
                _inputEnded = bytes.IsEmpty;
                _idleSearch?.Hurry();
                await _sending.WaitAsync();
                await ForwardAsync(bytes);
                _sending.Release();
                if (round % MaxRounds == 0)
                {
                    await Task.Yield();
                }
            }
        }
        catch (Exception error) when (error is SocketException or ObjectDisposedException)
        {
            Close();
        }
    }

    private Task ForwardAsync(ReadOnlyMemory<byte> bytes)
    {
        if (bytes.IsEmpty)
        {
            _link?.EndInput();
            return Task.CompletedTask;
        }

        return _link?.SendAsync(bytes.Span) ?? Task.CompletedTask;
    }
}
