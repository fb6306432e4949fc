namespace Trefoil.Backup.Points;

/// <summary>What a merge of points did, or would do.</summary>
internal sealed class PointMergeReport
{
    /// <summary>The database, retention policies and continuous queries that the cluster lacked.</summary>
    public List<string> Created { get; } = [];

    public Dictionary<(string Policy, string Measurement), MergedPoints> Measurements { get; } = [];

    /// <summary>Sentences on what differs from the restored time, as intended.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>Sentences on what could not be brought back, with the remedy.</summary>
    public SortedSet<string> Problems { get; } = new(StringComparer.Ordinal);
}

/// <summary>The points of one measurement in one retention policy.</summary>
internal sealed class MergedPoints
{
    /// <summary>They are in the cluster afterwards, with the cluster's own values where it has some.</summary>
    public long Merged { get; set; }

    /// <summary>They are older than the cluster's policy keeps.</summary>
    public long Expired { get; set; }

    /// <summary>Values whose field now has another type.</summary>
    public long Mistyped { get; set; }
}
