namespace Trefoil.KeyValue.Commands;

/// <summary>A thread-safe queue of whole messages, which a client's flow writes after its replies.</summary>
/// <remarks>The only way to send to a connection from outside its flow. It is safe under any lock, because adding a
/// message touches neither the output nor the socket. The caller limits the size
/// (<see cref="Connection.Deliver"/>).</remarks>
internal sealed class Inbox
{
    private readonly Lock _lock = new();
    private Queue<byte[]>? _messages;
    private long _bytes;

    public long Bytes => Volatile.Read(ref _bytes);

    /// <summary>Adds a message. True if the inbox was empty, in which case the caller must wake the flow.</summary>
    public bool Add(byte[] message)
    {
        lock (_lock)
        {
            _messages ??= new Queue<byte[]>();
            _messages.Enqueue(message);
            _bytes += message.Length;
            return _messages.Count == 1;
        }
    }

    /// <summary>Removes and returns all messages, oldest first; null if there are none.</summary>
    public Queue<byte[]>? Take()
    {
        lock (_lock)
        {
            var taken = _messages;
            _messages = null;
            _bytes = 0;
            return taken;
        }
    }
}
