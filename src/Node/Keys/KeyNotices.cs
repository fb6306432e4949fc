using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Scripting;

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
