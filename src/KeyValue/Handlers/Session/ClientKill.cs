using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Security;

namespace Trefoil.KeyValue.Handlers.Session;

/// <summary>CLIENT KILL: the old form with an address, the new one with filters that all must match.</summary>
internal sealed class ClientKill(ClientRegistry clients, AccessControl access)
{
    public void Run(CommandContext context)
    {
        if (context.Count == 3)
        {
            KillAddress(context, Encoding.Latin1.GetString(context[2]));
        }
        else if (ClientFilter.Select(context, clients, access.Users, skipsCaller: true) is { } selected)
        {
            selected.ForEach(client => Kill(context, client));
            context.Reply.Integer(selected.Count);
        }
    }

    private void KillAddress(CommandContext context, string address)
    {
        foreach (var client in clients.All)
        {
            if (client.Address == address)
            {
                Kill(context, client);
                context.Reply.Ok();
                return;
            }
        }

        context.Reply.Error("ERR No such client"u8);
    }

    /// <summary>A client that kills itself still gets its reply.</summary>
    private static void Kill(CommandContext context, Connection client)
    {
        if (ReferenceEquals(client, context.Client))
        {
            client.CloseAfterReply = true;
        }
        else
        {
            client.Abort();
            client.Blocked?.Abandon(); // its own thread closes it later, and until then it must not pop anything
        }
    }
}
