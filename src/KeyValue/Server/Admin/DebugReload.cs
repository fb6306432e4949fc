using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Persistence;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>DEBUG RELOAD and DEBUG LOADAOF. As in Redis, all other clients wait.</summary>
internal static class DebugReload
{
    public static void Run(CommandContext context, bool fromLog)
    {
        var server = context.Server;
        var problem = context.Count > 2 ? "it takes no options, since the keys must stay what the WAL and replicas have"
            : context.IsNested || context.Client.Running is not null ? "it cannot run in a transaction or script"
            : server.Store.IsFollowing ? "this node is a replica. Run it on the primary"
            : server.Storage is not { } storage ? "this server keeps no data on disk"
            : Reload(new(storage, server.Store, server.Memory.LimitAside));
        if (problem is null)
        {
            context.Reply.Ok();
        }
        else
        {
            context.Reply.Error($"ERR DEBUG {(fromLog ? "LOADAOF" : "RELOAD")} failed: {problem}");
        }

        string? Reload(KeyReload reload) => fromLog ? reload.FromLog() : reload.FromSnapshot();
    }
}
