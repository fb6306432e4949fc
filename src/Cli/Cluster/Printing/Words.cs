using Trefoil.Admin.Checks;

namespace Trefoil.Cli.Cluster.Printing;

/// <summary>Stable identifiers for scripts.</summary>
internal static class Words
{
    public static string Of(Severity severity) => severity switch
    {
        Severity.Error => "error",
        Severity.Warning => "warning",
        _ => "note",
    };
}
