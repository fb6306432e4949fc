namespace Trefoil.Backup.Repository;

/// <summary>A complete backup. Times are Unix times in milliseconds, by the clock of the machine that made it.</summary>
/// <param name="Id">Made from the UTC time at which it began.</param>
/// <param name="ClusterName">The source's name.</param>
/// <param name="ClusterId">The source's id, 32 hex digits.</param>
/// <param name="BeginMs">It holds every write that was acknowledged before.</param>
/// <param name="EndMs">The earliest time to which it can be restored with the archive.</param>
/// <param name="FirstSegment">Where a restore starts to read the cluster's archive.</param>
/// <param name="Models">Those that were on, with <c>cluster</c>.</param>
/// <param name="Chunks">How many chunk objects it needs.</param>
internal sealed record BackupSummary(
    string Id, string ClusterName, string ClusterId, long BeginMs, long EndMs, long FirstSegment,
    IReadOnlyList<ModelSummary> Models, int Chunks)
{
    /// <summary>The size before compression.</summary>
    public long Bytes => Models.Sum(model => model.Bytes);

    public bool Has(string model) => Models.Any(summary => summary.Name == model);
}

internal sealed record ModelSummary(string Name, long Items, long Bytes);
