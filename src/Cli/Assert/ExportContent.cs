namespace Trefoil.Cli.Assert;

/// <summary>What an export holds.</summary>
internal enum ExportContent
{
    /// <summary>All claims, each with its time, votes, review and retractions.</summary>
    Everything,

    /// <summary>The claims that are neither retracted nor rejected, without their histories.</summary>
    Claims,

    /// <summary>Those, and the retracted ones.</summary>
    ClaimsAndRetracted,
}
