using System.Net.Sockets;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>The two flows of a connection: one sends what was filled, one hands out what came.</summary>
public sealed partial class RespConnection
{
    private readonly ReplyBuffer _received = new(); // owned by ReadAsync
    private readonly List<Action> _afterwards = []; // owned by ReadAsync
    private RespWriter _filling = new(); // under _lock: commands not yet handed to the socket
    private RespWriter _sending = new(); // owned by the one running SendFilledAsync
    private bool _flushing; // under _lock: SendFilledAsync runs and will take what _filling holds

    /// <summary>Sends what was posted, on the caller's thread as far as the socket takes it at once.</summary>
    public void Flush() => Flush(inline: true);

    private void Flush(bool inline)
    {
        lock (_lock)
        {
            if (_flushing || _lost is not null || _filling.Length == 0)
            {
                return;
            }

            _flushing = true;
        }

        _ = inline ? SendFilledAsync() : Task.Run(SendFilledAsync);
    }

    /// <summary>Sends until nothing is left: what others add meanwhile leaves as one packet.</summary>
    private async Task SendFilledAsync()
    {
        while (true)
        {
            lock (_lock)
            {
                if (_filling.Length == 0 || _lost is not null)
                {
                    _flushing = false;
                    return;
                }

                (_filling, _sending) = (_sending, _filling);
            }

            try
            {
                while (_sending.Length > 0)
                {
                    _sending.Drain(await _socket.WriteAsync(_sending.WrittenMemory));
                }
            }
            catch (Exception e) when (e is SocketException or ObjectDisposedException)
            {
                Lose(e.Message);
                continue;
            }

            // Whoever flushed sent its own; what others added since is not its work.
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            while (true)
            {
                var count = await _socket.ReadAsync(_received.Room());
                if (count == 0)
                {
                    Lose(RespSocket.Closed);
                    return;
                }

                _received.Added(count);
                HandOut();
                if (_received.Failure is { } failure)
                {
                    Lose("what the node sent is not RESP: " + failure);
                    return;
                }
            }
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException)
        {
            Lose(e.Message);
        }
    }

    private void HandOut()
    {
        while (_received.TryTake(out var reply))
        {
            // Nobody waits: a subscriber's message, or a server's last word ("-ERR max number of clients reached").
            var receiver = reply[0] == (byte)'>' ? _unasked : Next() ?? _unasked;
            if (receiver?.Receive(reply) is { } after)
            {
                _afterwards.Add(after);
            }

            Release(receiver);
        }

        foreach (var after in _afterwards)
        {
            after();
        }

        _afterwards.Clear();
    }

    private IReplyReceiver? Next()
    {
        lock (_lock)
        {
            _progress = _time.GetTimestamp();
            return _waiting.TryDequeue(out var next) ? next : null;
        }
    }

    private void Release(IReplyReceiver? receiver)
    {
        if (receiver is AwaitedReplies { IsComplete: true })
        {
            _room.Release();
        }
    }

    private void Lose(string why)
    {
        List<IReplyReceiver> unanswered;
        lock (_lock)
        {
            if (_lost is not null)
            {
                return;
            }

            _lost = why;
            unanswered = [.. _waiting];
            _waiting.Clear();
        }

        _socket.Dispose();
        var error = ClientErrors.ConnectionLost(Address, why);
        var afterwards = new List<Action>();
        foreach (var receiver in unanswered)
        {
            if (receiver.Receive(error) is { } after)
            {
                afterwards.Add(after);
            }

            Release(receiver);
        }

        _unasked?.Receive(error);
        afterwards.ForEach(after => after());
    }
}
