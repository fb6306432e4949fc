using System.Net.Sockets;
using Trefoil.KeyValue.Relay;
using Trefoil.Security;

namespace Trefoil.Gateway.Keys;

/// <summary>Passes a client to the primary of a standalone cluster, and to each next one, as a node's relay does.</summary>
internal sealed class RelayedClient(KeyProxy proxy, SecureSocket client, Action evict) : IDisposable
{
    /// <summary>Reads in a row, after which a busy client lets the thread serve other sockets.</summary>
    private const int MaxRounds = 64;

    private readonly PrimaryFollower _primary = proxy.Primary;
    private readonly RelayedReplies _replies = new(client, proxy.Output, evict);
    private readonly Lock _following = new();
    private readonly SemaphoreSlim _sending = new(0, 1); // also held while there is no link
    private readonly LinkCycle _cycle = new(proxy.Primary, proxy.Dial, proxy.Time, PreamblesOf(client));
    private volatile bool _inputEnded;
    private volatile bool _isClosed;
    private (RelayLink? Link, long Since) _broken;

    /// <summary>Returns when the connection must close, with the error for a client that has reached no primary.</summary>
    /// <param name="session">Rebuilds what the client has set up at the gateway.</param>
    /// <param name="receive">The client's next bytes, valid until the next call; none at the end of its input.</param>
    public async Task<string?> RunAsync(Replay session, Func<ValueTask<ReadOnlyMemory<byte>>> receive)
    {
        _cycle.Keep = KeepRequest.New(session.Silent);
        if (await LinkAsync(isUrgent: true) is { } refusal)
        {
            return refusal;
        }

        var replying = _replies.RunAsync(Close);
        var sending = SendAsync(receive);
        await FollowAsync(session.Input);
        _replies.End();
        await replying;
        Close();
        await sending;
        return null;
    }

    /// <summary>Ends a link to a node that is no longer the primary.</summary>
    public void Follow(SeenCluster seen)
    {
        if (_cycle.Link is not { } link || !_cycle.IsStale(link, seen.IsStandalone))
        {
            return;
        }

        long since;
        lock (_following)
        {
            _broken = _broken.Link == link ? _broken : (link, proxy.Time.GetTimestamp());
            since = _broken.Since;
        }

        _cycle.StopStale(link, seen.IsStandalone, isOverdue: proxy.Time.GetElapsedTime(since) >= PrimaryWatch.Grace);
    }

    /// <summary>Ends the connection at once. Any thread.</summary>
    public void Close()
    {
        _isClosed = true;
        _cycle.Close();
        client.Dispose();
    }

    /// <summary>The semaphore has no handle, and other threads may still use it.</summary>
    public void Dispose()
    {
        _cycle.Close();
        _replies.CloseAccount();
    }

    private static Func<Hop, Preamble> PreamblesOf(SecureSocket client)
    {
        var (address, dialed) = ($"{client.RemoteEndPoint}", $"{client.Socket.LocalEndPoint}");
        return hop => new(hop.Node.Id, Preamble.NoProof, address, dialed, hop.IsDetour);
    }

    /// <summary>Gives each link its first input, and follows the client to the next one.</summary>
    private async Task FollowAsync(byte[] input)
    {
        while (_cycle.Link is { } link)
        {
            await link.SendAsync(input);
            if (_cycle.HasInputEnded)
            {
                link.EndInput();
            }

            _sending.Release();
            await link.Ended;
            await _sending.WaitAsync();
            if (_cycle.EndLink() is not { } move)
            {
                break;
            }

            input = move.Input;
            await LinkAsync(isUrgent: move.From != LinkState.Idle);
            if (move.From == LinkState.InFlight && _inputEnded)
            {
                Close();
            }
        }

        _sending.Release();
    }

    /// <summary>Finds the primary and starts the link; else returns the error.</summary>
    /// <param name="isUrgent">The client waits for a reply.</param>
    private async Task<string?> LinkAsync(bool isUrgent)
    {
        FoundPrimary? primary;
        do
        {
            await _cycle.SearchAsync(isUrgent);
            primary = _cycle.TakeFound();
        }
        while (primary is null && _cycle.Refusal is null && _primary.MustRelay);

        if (primary is null)
        {
            return _cycle.Refusal ?? "TRYAGAIN the cluster has just become sharded: connect again";
        }

        _replies.Attach(() => _cycle.Connect(_replies, primary)).Start();
        Follow(proxy.Seen); // The primary may have changed since it replied.
        return null;
    }

    private async Task SendAsync(Func<ValueTask<ReadOnlyMemory<byte>>> receive)
    {
        try
        {
            for (var round = 1; !_inputEnded && !_isClosed; round++)
            {
                var bytes = await receive();
                _inputEnded = bytes.IsEmpty;
                _cycle.Hurry();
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
            _cycle.EndInput();
            return Task.CompletedTask;
        }

        return _cycle.Link?.SendAsync(bytes.Span) ?? Task.CompletedTask;
    }
}
