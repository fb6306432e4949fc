using Microsoft.Extensions.Logging;
using Trefoil.Security;

namespace Trefoil.Node.Security;

/// <summary>The audit log and warnings about security. Ids and names never change.</summary>
internal static partial class SecurityLog
{
    public static void Write(ILogger log, AuditEvent entry)
    {
        if (entry.Refusal is null)
        {
            Allowed(log, entry.User, entry.Address, entry.Action);
        }
        else
        {
            Refused(log, entry.User, entry.Address, entry.Action, entry.Refusal);
        }
    }

    [LoggerMessage(300, LogLevel.Warning, "security: {Warning}")]
    public static partial void Warning(ILogger log, string warning);

    [LoggerMessage(301, LogLevel.Information, "audit: allowed user={User} address={Address} action=\"{Action}\"")]
    private static partial void Allowed(ILogger log, string user, string address, string action);

    [LoggerMessage(302, LogLevel.Warning,
        "audit: refused user={User} address={Address} action=\"{Action}\" reason=\"{Reason}\"")]
    private static partial void Refused(ILogger log, string user, string address, string action, string reason);
}
