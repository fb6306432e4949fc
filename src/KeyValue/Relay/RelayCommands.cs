using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;

namespace Trefoil.KeyValue.Relay;

/// <summary>TREFOIL.LOCAL, and the refusal of cluster commands to clients that see a plain Redis server.</summary>
internal static class RelayCommands
{
    public static IEnumerable<CommandBinding> Bindings => [new("trefoil.local", Local)];

    /// <summary>The same command, refused as by a Redis without cluster support if the client sees one.</summary>
    public static CommandBinding ClusterOnly(CommandBinding binding) => new(binding.Name, context =>
    {
        if (context.Client.SeesStandalone)
        {
            context.Reply.Error("ERR This instance has cluster support disabled"u8);
        }
        else
        {
            binding.Handler(context);
        }
    });

    /// <summary>Tells a relayed client how to send a command that concerns one node to the node that it means.</summary>
    public static string WrongNode(CommandContext context, string command)
    {
        var own = context.Cluster.Topology.Find(context.Cluster.Self)?.Endpoints;
        var primary = own is null ? context.Client.LocalAddress : $"{new HostPort(own.Host, own.RespPort)}";
        return $"this connection is relayed to the primary, {primary}. For the primary, send the command to that "
            + $"address. For another node, run 'trefoil kv --local --node HOST:PORT {command}'";
    }

    private static void Local(CommandContext context)
    {
        if (context.Client.IsLocal)
        {
            context.Reply.Ok();
        }
        else
        {
            context.Reply.Error("ERR TREFOIL.LOCAL must be the first command of a connection"u8);
        }
    }
}
