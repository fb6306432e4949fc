using Trefoil.Http;
using Trefoil.KeyValue.Server.Admin;
using Trefoil.Node.Lifetime;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Configuration;

/// <summary>Limits on a node's connections and memory.</summary>
internal sealed record ResourceLimits
{
    public HttpLimits Http { get; init; } = new();

    /// <summary>Why the limits are inconsistent; null if they are consistent.</summary>
    public string? Problem => Http.MaxBodyMemory < Http.MinBodyMemory
        ? $"max_body_memory must be at least {MemoryText.Show(Http.MinBodyMemory)}, "
            + "three times the larger of max_body_size and max_batch_size"
        : null;

    /// <summary>Options for each of a node's two RocksDB stores, within the limits of this process.</summary>
    public static RocksOptions Rocks
    {
        get
        {
            // RocksDB lives outside the heap, in the quarter of a container's memory that the runtime leaves. A store
            // has one cache and up to three write buffers, in the ratio 2:1:1:1.
            var (full, fifth) = (new RocksOptions(), HeapLimit.Given > 0 ? HeapLimit.Given / 16 / 5 : int.MaxValue);
            return full with
            {
                MaxOpenFiles = Math.Min(full.MaxOpenFiles, Descriptors.Reserve / 8),
                BlockCacheBytes = Math.Min(full.BlockCacheBytes, 2 * fifth),
                WriteBufferBytes = Math.Min(full.WriteBufferBytes, fifth),
            };
        }
    }
}
