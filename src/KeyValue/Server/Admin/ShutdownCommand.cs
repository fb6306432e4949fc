using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Persistence;
using Trefoil.KeyValue.Relay;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>SHUTDOWN: takes a snapshot if wanted, then asks the host to stop the process gracefully.</summary>
/// <remarks>The WAL holds every acknowledged write, so a snapshot only speeds up the next start. As in Redis, it is
/// taken if save points are configured. A stopping primary always hands over to a replica, so NOW and FAILOVER have no
/// effect. During the snapshot other clients are served, and ABORT cancels the shutdown.</remarks>
internal static class ShutdownCommand
{
    public static IEnumerable<CommandBinding> Bindings => [new("shutdown", Run)];

    private static ReadOnlySpan<byte> Failed => "ERR Errors trying to SHUTDOWN. Check logs."u8;

    private static void Run(CommandContext context)
    {
        if (!TryOptions(context, out var options))
        {
            context.SyntaxError();
            return;
        }

        var server = context.Server;
        if (options.Abort)
        {
            Abort(context);
            return;
        }

        var saves = options.Save || (!options.NoSave && server.Settings.SavePoints.Count > 0);
        if (context.Client.IsRelayed)
        {
            context.Reply.Error($"ERR SHUTDOWN is refused: {RelayCommands.WrongNode(context, "shutdown")}, "
                + "or send its process SIGTERM, which also stops a gateway");
        }
        else if (server.Busy.IsOn && !options.NoSave)
        {
            server.Busy.Refuse(context);
        }
        else if (options is { Safe: true, Force: false } && !context.Client.SeesStandalone
            && server.Member.View.Topology.SlotCountOf(server.Member.View.Self) > 0)
        {
            server.Warn("SHUTDOWN SAFE is refused: this node owns slots. Run CLUSTER FAILOVER on a replica first");
            context.Reply.Error(Failed);
        }
        else if (server.StopRequested is not { } stop || server.Member.Stopping.IsCancellationRequested)
        {
            context.Reply.Error(Failed);
        }
        else if (saves && server.Storage is { Log.IsConsistent: true } storage && !server.Store.IsUnloaded)
        {
            server.ShutdownCalledOff = false;
            server.ShutdownInProgress = true;
            var client = context.Client;
            context.Defer(SaveAsync(server, storage, options.Force, () =>
            {
                stop();
                client.Abort();
            }));
        }
        else if (server.Busy.IsOn && !server.Busy.TryStop())
        {
            server.Busy.Halt();
        }
        else
        {
            stop();
            context.Client.CloseAfterReply = true;
        }
    }

    private static void Abort(CommandContext context)
    {
        if (context.Server.ShutdownInProgress)
        {
            context.Server.ShutdownCalledOff = true;
            context.Reply.Ok();
        }
        else
        {
            context.Reply.Error("ERR No shutdown in progress."u8);
        }
    }

    private static async ValueTask<Action<RespWriter>> SaveAsync(KeyValueServer server, KeyStorage storage, bool force, Action stop)
    {
        // A snapshot in progress may lack the newest keys, so wait for it and then take another.
        Task<bool> saved;
        while (!storage.Snapshots.TryStart(isRewrite: false, out saved) && storage.Snapshots.InProgress)
        {
            await storage.Snapshots.Current;
        }

        var ends = (await saved || force) && !server.ShutdownCalledOff;
        server.ShutdownInProgress = false;
        return reply =>
        {
            if (ends)
            {
                stop();
            }
            else
            {
                reply.Error(Failed);
            }
        };
    }

    private static bool TryOptions(CommandContext context,
        out (bool Save, bool NoSave, bool Force, bool Safe, bool Abort) options)
    {
        options = default;
        for (var i = 1; i < context.Count; i++)
        {
            if (context.Is(i, "NOSAVE"u8))
            {
                options.NoSave = true;
            }
            else if (context.Is(i, "SAVE"u8))
            {
                options.Save = true;
            }
            else if (context.Is(i, "NOW"u8) || context.Is(i, "FAILOVER"u8))
            {
                continue;
            }
            else if (context.Is(i, "FORCE"u8))
            {
                options.Force = true;
            }
            else if (context.Is(i, "SAFE"u8))
            {
                options.Safe = true;
            }
            else if (context.Is(i, "ABORT"u8))
            {
                options.Abort = true;
            }
            else
            {
                return false;
            }
        }

        return !(options.Save && options.NoSave) && (!options.Abort || Enumerable.Range(1, context.Count - 1)
            .All(i => context.Is(i, "ABORT"u8)));
    }
}
