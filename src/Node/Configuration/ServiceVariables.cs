using System.Text.RegularExpressions;

namespace Trefoil.Node.Configuration;

/// <summary>The variables that Kubernetes gives a pod for each Service in its namespace.</summary>
/// <remarks>
/// Those of a Service named <c>trefoil</c> look like unknown settings, and <c>trefoil-gateway</c> even sets
/// <c>TREFOIL_GATEWAY_PORT=tcp://10.0.0.1:6379</c>.
/// </remarks>
internal static partial class ServiceVariables
{
    /// <summary>Only a Service's <c>_SERVICE_HOST</c> shows that there is one, so misspelt settings stay errors.</summary>
    public static bool Contains(IReadOnlyDictionary<string, string> environment, string name, string value) =>
        Variable().Match($"{name}={value}") is { Success: true } match
        && environment.ContainsKey($"{match.Groups[1].Value}_SERVICE_HOST");

    [GeneratedRegex(@"^(\w+?)_(?:SERVICE_(?:HOST|PORT\w*)=|PORT_\d+_(?:TCP|UDP|SCTP)\w*=|PORT=(?:tcp|udp|sctp)://)")]
    private static partial Regex Variable();
}
