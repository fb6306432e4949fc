using Microsoft.Extensions.Logging;
using Trefoil.Primitives;

namespace Trefoil.Hosting.Services;

internal static partial class ClusterLog
{
    public const string Category = "Trefoil.Hosting";

    [LoggerMessage(1, LogLevel.Information, "member {Id} of cluster '{Cluster}' listens on {Address}")]
    public static partial void Started(ILogger log, NodeId id, string cluster, HostPort address);

    [LoggerMessage(2, LogLevel.Information, "member {Id} at {Address} {Change}")]
    public static partial void Member(ILogger log, NodeId id, HostPort address, string change);

    [LoggerMessage(3, LogLevel.Information, "raft: {Text}")]
    public static partial void Raft(ILogger log, string text);

    [LoggerMessage(4, LogLevel.Warning, "{Text}")]
    public static partial void Warning(ILogger log, string text);

    [LoggerMessage(5, LogLevel.Error, "the state machine rejected a command")]
    public static partial void Rejected(ILogger log, Exception error);

    [LoggerMessage(6, LogLevel.Error, "{Service} failed, and runs again in a second")]
    public static partial void ServiceFailed(ILogger log, string service, Exception error);

    [LoggerMessage(7, LogLevel.Critical, "Raft cannot continue, so the host stops")]
    public static partial void Fatal(ILogger log, Exception error);
}
