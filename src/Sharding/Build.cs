namespace Trefoil.Sharding;

/// <summary>Which build of Trefoil this is. The version is set in Directory.Build.props.</summary>
internal static class Build
{
    /// <summary>The fields of INFO for <see cref="Commit"/> and <see cref="FeatureLevel.Newest"/>.</summary>
    public const string CommitField = "trefoil_commit", LevelField = "trefoil_max_feature_level";

    private const int CommitDigits = 8;

    public static string Version { get; } = typeof(Build).Assembly.GetName().Version!.ToString(3);

    /// <summary>Abbreviated; "unknown" for a build outside a git checkout.</summary>
    public static string Commit { get; } =
        Checkout.Commit.Length >= CommitDigits ? Checkout.Commit[..CommitDigits] : "unknown";
}
