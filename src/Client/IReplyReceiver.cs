namespace Trefoil.Client;

/// <summary>Gets replies as they came, on the thread that reads the connection: must not block.</summary>
public interface IReplyReceiver
{
    /// <summary>One whole reply in RESP, valid during the call. A connection that ended answers with errors of the client's own (<see cref="RespConnection"/>).</summary>
    /// <returns>What to run once all that arrived together is handed out, such as sending it on in one piece; null: nothing.</returns>
    Action? Receive(ReadOnlySpan<byte> reply);
}

/// <summary>Somebody awaits the replies to commands that left together.</summary>
internal sealed class AwaitedReplies(int count) : IReplyReceiver
{
    private readonly TaskCompletionSource<byte[][]> _source = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly byte[][] _replies = new byte[count][];
    private int _received;

    public Task<byte[][]> Task => _source.Task;

    public bool IsComplete => _received == _replies.Length;

    public Action? Receive(ReadOnlySpan<byte> reply)
    {
        _replies[_received++] = reply.ToArray();
        if (IsComplete)
        {
            _source.TrySetResult(_replies);
        }

        return null;
    }
}
