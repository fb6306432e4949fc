using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.Cli.Keys.Import;

/// <summary>The user's import options, and the settings derived from the target's topology.</summary>
internal sealed record ImportPlan
{
    public bool Follows { get; init; }

    public bool IsDryRun { get; init; }

    public bool Replaces { get; init; }

    public bool SkipsUnsupported { get; init; }

    /// <summary>The one database that is imported, into database 0; null for all.</summary>
    public int? SourceDatabase { get; init; }

    public string SpoolDirectory { get; init; } = Path.GetTempPath();

    public bool TargetIsSharded { get; init; }

    public bool TargetWasEmpty { get; init; }

    /// <summary>The target database for a source database; null if it is not imported.</summary>
    public int? TargetOf(ulong database) =>
        SourceDatabase is { } only ? (database == (ulong)only ? 0 : null) : (int)Math.Min(database, int.MaxValue);

    /// <summary>Why the target cannot accept this target database number; null if it can.</summary>
    public string? ProblemOf(int database) => database < (TargetIsSharded ? 1 : Tables.Databases) ? null
        : $"the source has keys in database {database}, but "
            + (TargetIsSharded ? "a sharded cluster has only database 0" : "there are only databases 0 to 15")
            + ". Choose one with --source-db N, which is loaded into database 0.";
}
