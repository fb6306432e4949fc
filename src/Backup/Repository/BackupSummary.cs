using Trefoil.Backup.Models;

namespace Trefoil.Backup.Repository;

/// <summary>A complete backup. Times are Unix times in milliseconds, by the cluster's clocks.</summary>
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
    /// <inheritdoc cref="Manifest.Order"/>
    public long Order { get; init; }

    /// <inheritdoc cref="Manifest.After"/>
    public string? After { get; init; }

    /// <inheritdoc cref="Manifest.Lineage"/>
    public Lineage? Lineage { get; init; }

    /// <summary>It has every write that was acknowledged before this time, also by the source of a standby.</summary>
    public long DataMs => Lineage?.AppliedMs ?? BeginMs;

    public bool IsEmpty => Models.All(model => model.Items == 0);

    /// <summary>The size before compression.</summary>
    public long Bytes => Models.Sum(model => model.Bytes);

    /// <summary>Whether a user can mean its cluster by this: the id, the beginning of that, or the name.</summary>
    public bool IsOf(string text) =>
        text == ClusterName || (text.Length > 0 && ClusterId.StartsWith(text, StringComparison.Ordinal));

    public bool Has(string model) => Models.Any(summary => summary.Name == model);
}

internal sealed record ModelSummary(string Name, long Items, long Bytes);
