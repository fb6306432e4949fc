using Trefoil.KeyValue.Blocking;
using Trefoil.KeyValue.Commands;

namespace Trefoil.KeyValue.Handlers.Streams;

/// <summary>The handlers of streams and their consumer groups.</summary>
internal sealed class StreamCommands(BlockedCommands waiting)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("xack", PendingCommands.XAck),
        new("xadd", StreamWrites.XAdd),
        new("xautoclaim", ClaimCommands.XAutoClaim),
        new("xclaim", ClaimCommands.XClaim),
        new("xdel", StreamWrites.XDel),
        new("xgroup|create", GroupCommands.Create),
        new("xgroup|createconsumer", GroupCommands.CreateConsumer),
        new("xgroup|delconsumer", GroupCommands.DelConsumer),
        new("xgroup|destroy", GroupCommands.Destroy),
        new("xgroup|help", HelpText.Subcommands),
        new("xgroup|setid", GroupCommands.SetId),
        new("xinfo|consumers", StreamInfo.Consumers),
        new("xinfo|groups", StreamInfo.Groups),
        new("xinfo|help", HelpText.Subcommands),
        new("xinfo|stream", StreamInfo.Stream),
        new("xlen", StreamReads.XLen),
        new("xpending", PendingCommands.XPending),
        new("xrange", context => StreamReads.XRange(context, reverse: false)),
        new("xread", context => StreamReads.XRead(context, waiting, inGroup: false)),
        new("xreadgroup", context => StreamReads.XRead(context, waiting, inGroup: true)),
        new("xrevrange", context => StreamReads.XRange(context, reverse: true)),
        new("xsetid", StreamWrites.XSetId),
        new("xtrim", StreamWrites.XTrim),
    ];
}
