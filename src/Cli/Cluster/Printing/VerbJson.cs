using System.Text.Json;
using Trefoil.Cli.Cluster.Sessions;

namespace Trefoil.Cli.Cluster.Printing;

/// <summary>JSON output of what a mutating verb did, or would do.</summary>
internal static class VerbJson
{
    public static string Of(ClusterSession session, string verb, Action<Utf8JsonWriter> fields) => JsonText.Object(json =>
    {
        json.WriteString("verb", verb);
        json.WriteBoolean("dry_run", session.DryRun);
        fields(json);
    });
}
