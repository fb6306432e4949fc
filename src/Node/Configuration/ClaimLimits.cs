using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Lenses;

namespace Trefoil.Node.Configuration;

/// <summary>The configuration keys for limits on claims.</summary>
internal static class ClaimLimits
{
    /// <summary>A line makes up to two records, and a batch must fit into the queues for the disk and a peer.</summary>
    private const int MaxBatchLines = 32_000;

    public static IEnumerable<ConfigKey> Keys =>
    [
        new ConfigKey.Number("max_batch_lines", "claims: lines of one batch", 1, MaxBatchLines,
            c => c.Claims.MaxBatchLines, (c, v) => c with { Claims = c.Claims with { MaxBatchLines = v } }),
        new ConfigKey.Number(
            "max_claims_per_answer", "claims of one subject and predicate that a query reads", 1, Lens.MaxClaims,
            c => c.Claims.Reads.Candidates, (c, v) => With(c, c.Claims.Reads with { Candidates = v })),
        new SizeKey("max_answer_size", "as max_claims_per_answer, in bytes of the claims", 1 << 10, 1 << 30,
            c => c.Claims.Reads.Bytes, (c, v) => With(c, c.Claims.Reads with { Bytes = (int)v })),
        new ConfigKey.Number("max_claims_per_proof", "claims of the subject that a proof covers", 1, 1_000_000,
            c => c.Claims.Reads.Proven, (c, v) => With(c, c.Claims.Reads with { Proven = v })),
        new ConfigKey.Number("max_feeds", "claims: open feeds", 1, 1_000_000,
            c => c.Claims.MaxFeeds, (c, v) => c with { Claims = c.Claims with { MaxFeeds = v } }),
    ];

    /// <summary>These limits together with those on bodies, which a gateway has too.</summary>
    public static ApiLimits Of(NodeConfig config) => config.Claims with
    {
        MaxBatchBytes = config.Limits.Http.MaxBatchBytes,
        BodyMemory = config.Limits.Http.BodyMemory,
    };

    private static NodeConfig With(NodeConfig config, EngineLimits reads) =>
        config with { Claims = config.Claims with { Reads = reads } };
}
