namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>When a block of entries is full: <c>stream-node-max-entries</c> and <c>-bytes</c>. 0 is no limit.</summary>
internal readonly record struct StreamLimits(long MaxEntries, long MaxBytes)
{
    public static StreamLimits Default => new(100, 4096);
}
