using System.Collections.Frozen;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Output;

namespace Trefoil.KeyValue.Dispatch;

/// <summary>What a command may do while the output of all clients is near its bound.</summary>
/// <remarks>A read runs, and is parked if its reply outgrows an allowance. Other commands cannot be taken back, so
/// those that may return much data wait before they run.</remarks>
internal static class ReplyPacing
{
    /// <summary>Beyond the bound, a connection pauses to send at this length, so that its buffer stays small.</summary>
    public const int PauseBytes = OutputAccount.FreeBytes / 4;

    private const int ShortReplyBytes = OutputAccount.FreeBytes / 2;

    private static readonly FrozenSet<string> WritesThatReturnData = FrozenSet.Create(
        "blmove", "blmpop", "blpop", "brpop", "brpoplpush", "bzmpop", "bzpopmax", "bzpopmin", "georadius",
        "georadiusbymember", "getdel", "getex", "getset", "hgetdel", "hgetex", "lmove", "lmpop", "lpop", "rpop",
        "rpoplpush", "sort", "spop", "xautoclaim", "xclaim", "xreadgroup", "zmpop", "zpopmax", "zpopmin");

    /// <summary>The bytes that a read's reply may have; null if there is no limit.</summary>
    /// <remarks>A gateway's connection carries the commands of many clients, so it does not queue for turns.</remarks>
    public static int? AllowanceOf(Connection client, CommandSpec spec, OutputPressure pressure) =>
        !IsRepeatable(spec) || client.Transaction is not null ? null
        : pressure == OutputPressure.Exceeded ? ShortReplyBytes
        : client.IsLocal ? null
        : OutputBudget.LargeBytes;

    public static bool MustWait(Connection client, CommandSpec spec, OutputPressure pressure) =>
        pressure == OutputPressure.Exceeded && (client.Transaction is { } transaction
            ? spec.Name == "exec" && transaction.Commands.Any(queued => ReturnsData(queued.Spec))
            : ReturnsData(spec) && !IsRepeatable(spec));

    private static bool IsRepeatable(CommandSpec spec) =>
        spec.Has(CommandFlags.ReadOnly) && !spec.IsReplicated && spec.Reach != CommandReach.Script;

    public static bool ReturnsData(CommandSpec spec) =>
        spec.Has(CommandFlags.ReadOnly) || spec.Reach == CommandReach.Script || WritesThatReturnData.Contains(spec.Name);
}
