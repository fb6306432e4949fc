using System.Text;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>A RESP3 connection on which one node sends the shard messages of one client.</summary>
/// <remarks>
/// A node confirms by pushes, which also come unasked. So each batch of commands ends with HELLO, which every user
/// may send, and whose answer is the only map.
/// </remarks>
internal sealed class ShardLink(ShardSubscriptions owner, TimeProvider time) : IReplyReceiver, IDisposable
{
    private static readonly RespCommand Fence = new("HELLO");

    private RespConnection _connection = null!;
    private TaskCompletionSource? _passed;
    private byte[] _error = [];

    public HostPort Address => _connection.Address;

    public bool IsOpen => _connection.IsOpen;

    /// <summary>Connects to the slot's owner, waiting through a failover. Returns the error, or nothing.</summary>
    public async Task<byte[]> OpenAsync(ClusterClient cluster, int slot)
    {
        var (connection, error) = await cluster.OpenAsync(slot, this, CancellationToken.None);
        _connection = connection!;
        return error;
    }

    /// <summary>Sends the verb once for each channel, and returns an error or nothing. A silent node is left.</summary>
    public async Task<byte[]> SayAsync(string verb, IEnumerable<string> channels)
    {
        var passed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _error = [];
        Interlocked.Exchange(ref _passed, passed);
        var name = Encoding.ASCII.GetBytes(verb);
        _connection.Post([.. channels.Select(channel => new RespCommand(name, Encoding.Latin1.GetBytes(channel))), Fence]);
        try
        {
            await (IsOpen ? passed.Task.WaitAsync(KeyProxy.MostSilence, time) : Task.CompletedTask);
        }
        catch (TimeoutException)
        {
            Dispose();
        }

        return IsOpen ? _error : ClientErrors.Unreachable(Address, "the connection was lost");
    }

    public Action? Receive(ReadOnlySpan<byte> reply)
    {
        if (reply[0] == (byte)'>')
        {
            return RespReply.Parse(reply).Items is [{ Text: { } kind }, { Bytes: { } channel }, _]
                ? owner.Hear(this, kind, Encoding.Latin1.GetString(channel.Span), reply)
                : null;
        }

        if (ClientErrors.IsLost(reply))
        {
            owner.Lose(this);
        }
        else if (reply[0] == (byte)'-')
        {
            _error = reply.ToArray();
            return null;
        }

        Volatile.Read(ref _passed)?.TrySetResult();
        return null;
    }

    /// <inheritdoc/>
    public void Dispose() => _ = _connection.DisposeAsync().AsTask();
}
