using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Scripting;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Cluster;

namespace Trefoil.Node.Keys;

/// <summary>Log events for key limits, settings and imports. Published ids must not change.</summary>
internal static partial class KeyNotices
{
    [LoggerMessage(200, LogLevel.Warning, "keys: {Warning}")]
    public static partial void Warning(ILogger log, string warning);

    [LoggerMessage(201, LogLevel.Information,
        "memory: this process has a heap of {Heap} MiB; maxmemory is {MaxMemory} MiB, "
        + "proto-max-bulk-len {MaxBulk} MiB")]
    public static partial void MemoryLimited(ILogger log, long heap, long maxMemory, long maxBulk);

    [LoggerMessage(EventId = 202, Message = "script: {Line}")]
    public static partial void Script(ILogger log, LogLevel level, string line);

    [LoggerMessage(203, LogLevel.Information, "keys: member {Member} listens on port {Port}")]
    public static partial void MemberStarted(ILogger log, string member, int port);

    [LoggerMessage(204, LogLevel.Error,
        "keys: OutOfMemoryException in a command; its connection was closed. "
        + "Ask for less at a time, or raise the memory limit")]
    public static partial void CommandLackedMemory(ILogger log);

    /// <summary>Names a hosted key member by its port.</summary>
    public static string About(KeyValueServer server, string text) =>
        server.Cluster is HostedClusterSource ? $"{text} (port {server.Settings.Port})" : text;

    public static void FromScript(ILogger log, int scriptLevel, string line)
    {
        var level = scriptLevel switch
        {
            ScriptLog.Warning => LogLevel.Warning,
            ScriptLog.Notice => LogLevel.Information,
            _ => LogLevel.Debug,
        };
        Script(log, level, line);
    }
}
