using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.Node.Lifetime;

/// <summary>The size of the working memory, which follows the keys, their clients and the catalog. Any thread.</summary>
/// <remarks>Every request asks for it, and adding up the keys' memory is slow, so it may be a moment old.</remarks>
internal sealed class WorkingLimit(Func<long> catalogBytes, Func<long> clientBytes, TimeProvider time)
{
    private static readonly TimeSpan Freshness = TimeSpan.FromMilliseconds(50);

    private long _bytes;
    private long _measuredAt;

    public long Bytes()
    {
        if (Volatile.Read(ref _bytes) == 0 || time.GetElapsedTime(Volatile.Read(ref _measuredAt)) >= Freshness)
        {
            Volatile.Write(ref _measuredAt, time.GetTimestamp());
            var keyBytes = SlabHeap.ResidentBytes + clientBytes();
            Volatile.Write(ref _bytes, MemoryBudget.OfProcess.WorkingBytes(keyBytes, catalogBytes()));
        }

        return Volatile.Read(ref _bytes);
    }
}
