using Trefoil.Assertions.Http;

namespace Trefoil.Node.Configuration;

/// <summary>Limits on claims.</summary>
internal static class ClaimLimits
{
    /// <summary>These limits together with those on bodies, which a gateway has too.</summary>
    public static ApiLimits Of(NodeConfig config) => config.Claims with
    {
        MaxBatchBytes = config.Limits.Http.MaxBatchBytes,
    };
}
