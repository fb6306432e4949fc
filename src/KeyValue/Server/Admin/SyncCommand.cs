using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Persistence;

namespace Trefoil.KeyValue.Server.Admin;

/// <summary>SYNC for redis-cli --cluster backup: sends all of this node's keys as an RDB file, then closes the
/// connection. No replication follows.</summary>
internal static class SyncCommand
{
    public static void Run(CommandContext context)
    {
        var stream = SnapshotStream.Start(context.Store, context.NowMs);
        context.Client.Streaming = stream;
        context.Reply.Raw(Encoding.ASCII.GetBytes($"$EOF:{stream.Mark}\r\n"));
    }
}
