using Microsoft.Extensions.Logging;

namespace Trefoil.Gateway;

/// <summary>The whole log vocabulary of a gateway. Ids and names once published stay.</summary>
internal static partial class GatewayLog
{
    [LoggerMessage(100, LogLevel.Information, "trefoil gateway {Version}: Redis clients at {Resp}, HTTP at {Http}, seeds {Seeds}")]
    public static partial void Ready(ILogger log, string version, string resp, string http, string seeds);

    [LoggerMessage(102, LogLevel.Warning, "gateway: request {RequestId}, {Method} {Path}, returned {Status}")]
    public static partial void RequestFailed(ILogger log, string requestId, string method, string? path, int status);

    [LoggerMessage(103, LogLevel.Error, "gateway: internal error in request {RequestId}")]
    public static partial void RequestFaulted(ILogger log, string requestId, Exception fault);

    [LoggerMessage(104, LogLevel.Warning, "gateway: {Warning}")]
    public static partial void Limited(ILogger log, string warning);

    [LoggerMessage(101, LogLevel.Information, "gateway: stopping")]
    public static partial void Stopping(ILogger log);
}
