using System.Threading.Channels;
using Trefoil.Client;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Connections;

/// <summary>Everything that one connection receives, in order; null marks the end of the connection.</summary>
internal sealed class ReplyInbox : IReplyReceiver
{
    private readonly Channel<RespReply?> _replies = Channel.CreateBounded<RespReply?>(1024);

    public Action? Receive(ReadOnlySpan<byte> reply)
    {
        var reader = new RespReplyReader();
        reader.Feed(reply);
        var parsed = ClientErrors.IsLost(reply) ? null
            : reader.TryRead(out var read) ? read
            : RespReply.Error($"ERR the reply cannot be shown: {reader.Failure}");

        // Blocking is safe, as the process has no other connection. A slow MONITOR reader must not fill memory.
        while (!_replies.Writer.TryWrite(parsed) && _replies.Writer.WaitToWriteAsync().AsTask().Result)
        {
        }

        return null;
    }

    public async ValueTask<RespReply?> NextAsync(CancellationToken cancellation)
    {
        cancellation.ThrowIfCancellationRequested();
        return await _replies.Reader.WaitToReadAsync(cancellation) && _replies.Reader.TryRead(out var reply) ? reply : null;
    }

    public void Close() => _replies.Writer.TryComplete();
}
