using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>Which models the restore mark closes to clients.</summary>
/// <remarks>The fifth word of a mark is one model's name in backups, or <c>*</c>. Any other mark closes all.</remarks>
internal static class UnfinishedRestore
{
    public const string Keys = "keys", Claims = "assertions", Points = "timeseries";

    private const string Reason = "a restore is unfinished: wait for it, run the same 'trefoil backup restore' again, "
        + "or give it up with 'trefoil backup restore --abandon'";

    /// <summary>Why clients can neither read nor write the model; null if they can.</summary>
    public static string? RefusalOf(Topology topology, string model) =>
        topology.SettingOf(PortableSettings.RestoreKey)?.Split(' ') switch
        {
            null => null,
            ["1", _, _, _, (Keys or Claims or Points) and var only, _] when only != model => null,
            _ => Reason,
        };
}
