using Trefoil.Http;
using Trefoil.KeyValue.Commands.Server;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Configuration;

/// <summary>Limits on a node's connections and memory, with their configuration keys.</summary>
internal sealed record ResourceLimits
{
    public HttpLimits Http { get; init; } = new();

    /// <summary>Bytes of one Redis client's commands that may wait to run, with Redis' units.</summary>
    public string QueryBuffer { get; init; } = "1gb";

    public long QueryBufferBytes => MemoryText.TryParse(QueryBuffer)!.Value;

    /// <summary>Why the limits do not fit together; null if they do.</summary>
    public string? Problem => Http.MaxBodyMemory < Http.MinBodyMemory
        ? $"max_body_memory must be at least {SizeKey.Show(Http.MinBodyMemory)}, "
            + "three times the larger of max_body_size and max_batch_size"
        : null;

    /// <summary>The keys, which a gateway has too.</summary>
    public static IEnumerable<ConfigKey> Keys =>
    [
        new ConfigKey.Text(
            "client_query_buffer_limit",
            "bytes of a Redis client's commands that may wait to run; beyond it, it is closed",
            c => c.Limits.QueryBuffer, (c, v) => c with { Limits = c.Limits with { QueryBuffer = v } })
        {
            Check = value => MemoryText.TryParse(value) >= 1 << 20
                ? null
                : $"client_query_buffer_limit must be a size of at least 1mb, such as 256mb, not '{value}'",
        },
        new ConfigKey.Number(
            "max_http_connections", "connections at once on each HTTP port; one more gets 503", 1, 1_000_000,
            c => c.Limits.Http.MaxConnections, (c, v) => With(c, c.Limits.Http with { MaxConnections = v })),
        new ConfigKey.Number(
            "upload_grace_ms", "after this time an HTTP body slower than 16 KiB/s gets 503", 1500, 3_600_000,
            c => c.Limits.Http.UploadGraceMs, (c, v) => With(c, c.Limits.Http with { UploadGraceMs = v })),
        new SizeKey(
            "max_body_size", "time series: bytes of one write, unpacked", 1 << 10, 256 << 20,
            c => c.Limits.Http.MaxWriteBytes, (c, v) => With(c, c.Limits.Http with { MaxWriteBytes = (int)v })),
        new SizeKey(
            "max_batch_size", "claims: bytes of one batch", 1 << 10, 64 << 20,
            c => c.Limits.Http.MaxBatchBytes, (c, v) => With(c, c.Limits.Http with { MaxBatchBytes = (int)v })),
        new SizeKey(
            "max_body_memory", "bytes of all request bodies on each HTTP port; unless set, at most 1/4 of the heap",
            1 << 20, 1L << 40, c => c.Limits.Http.MaxBodyMemory ?? HttpLimits.DefaultBodyMemory,
            (c, v) => With(c, c.Limits.Http with { MaxBodyMemory = v })),
    ];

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

    private static NodeConfig With(NodeConfig config, HttpLimits http) =>
        config with { Limits = config.Limits with { Http = http } };
}
