namespace Trefoil.KeyValue.Output;

/// <summary>A message for several clients. It counts once, for as long as any inbox has it. Thread-safe.</summary>
internal sealed class SharedMessage(byte[] bytes, SharedMessage? tail = null)
{
    private int _holders;

    public byte[] Bytes => bytes;

    /// <summary>The rest of the message, if other messages end with the same bytes. It has no tail itself.</summary>
    public SharedMessage? Tail => tail;

    /// <summary>True for the first holder.</summary>
    public bool Hold() => Interlocked.Increment(ref _holders) == 1;

    /// <summary>True for the last holder.</summary>
    public bool Release() => Interlocked.Decrement(ref _holders) == 0;
}
