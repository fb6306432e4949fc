using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Diagnostics;
using Trefoil.Security;

namespace Trefoil.KeyValue.Handlers.Session;

/// <summary>CLIENT and its subcommands, except KILL.</summary>
internal sealed class ClientCommands(ClientRegistry clients, AccessControl access)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("client|id", context => context.Reply.Integer(context.Client.Id)),
        new("client|setname", SetName),
        new("client|getname", GetName),
        new("client|setinfo", SetInfo),
        new("client|info", Info),
        new("client|list", List),
        new("client|kill", new ClientKill(clients, access).Run),
        new("client|no-evict", context => Switch(context, (client, on) => client.NoEvict = on)),
        new("client|no-touch", context => Switch(context, (client, on) => client.NoTouch = on)),
        new("client|reply", Reply),
        new("client|capa", Capabilities),
        new("client|import-source", ImportSource),
        new("client|help", HelpText.Subcommands),
    ];

    private static void SetName(CommandContext context)
    {
        if (ClientNames.Accept(context, context[2], "Client names cannot contain spaces, newlines or special characters."))
        {
            context.Client.Name = Encoding.Latin1.GetString(context[2]);
            context.Reply.Ok();
        }
    }

    private static void GetName(CommandContext context)
    {
        if (context.Client.Name.Length == 0)
        {
            context.Reply.Null();
        }
        else
        {
            context.Reply.Bulk(Encoding.Latin1.GetBytes(context.Client.Name));
        }
    }

    private static void SetInfo(CommandContext context)
    {
        var name = context.Is(2, "LIB-NAME"u8);
        if (!name && !context.Is(2, "LIB-VER"u8))
        {
            context.Reply.Error([.. "ERR Unrecognized option '"u8, .. context[2], .. "'"u8]);
            return;
        }

        var option = Encoding.Latin1.GetString(context[2]);
        if (!ClientNames.Accept(context, context[3], $"{option} cannot contain spaces, newlines or special characters."))
        {
            return;
        }

        var value = Encoding.Latin1.GetString(context[3]);
        if (name)
        {
            context.Client.LibraryName = value;
        }
        else
        {
            context.Client.LibraryVersion = value;
        }

        context.Reply.Ok();
    }

    private static void Info(CommandContext context)
    {
        var text = new StringBuilder();
        ClientLine.Append(text, context.Client, context.NowMs);
        context.Reply.Verbatim("txt", Encoding.Latin1.GetBytes(text.ToString()));
    }

    private void List(CommandContext context)
    {
        if (ClientFilter.Select(context, clients, access.Users, skipsCaller: false) is not { } selected)
        {
            return;
        }

        var text = new StringBuilder();
        foreach (var client in selected)
        {
            ClientLine.Append(text, client, context.NowMs);
        }

        context.Reply.Verbatim("txt", Encoding.Latin1.GetBytes(text.ToString()));
    }

    /// <summary>Unknown capabilities are skipped, as in Valkey, so that newer clients can connect.</summary>
    private static void Capabilities(CommandContext context)
    {
        context.Client.FollowsRedirects |= Enumerable.Range(2, context.Count - 2).Any(i => context.Is(i, "REDIRECT"u8));
        context.Reply.Ok();
    }

    private static void ImportSource(CommandContext context)
    {
        if (context.Store.IsInImportMode || context.Is(2, "OFF"u8))
        {
            Switch(context, (client, on) => client.IsImportSource = on);
        }
        else
        {
            context.Reply.Error("ERR Server is not in import mode"u8);
        }
    }

    private static void Switch(CommandContext context, Action<Connection, bool> set)
    {
        var on = context.Is(2, "ON"u8);
        if (!on && !context.Is(2, "OFF"u8))
        {
            context.SyntaxError();
            return;
        }

        set(context.Client, on);
        context.Reply.Ok();
    }

    private static void Reply(CommandContext context)
    {
        if (context.Is(2, "ON"u8))
        {
            context.Client.Replies = ReplyMode.On;
            context.Reply.Ok();
        }
        else if (context.Is(2, "OFF"u8))
        {
            context.Client.Replies = ReplyMode.Off;
        }
        else if (context.Is(2, "SKIP"u8))
        {
            context.Client.Replies = context.Client.Replies == ReplyMode.Off ? ReplyMode.Off : ReplyMode.SkipNext;
        }
        else
        {
            context.SyntaxError();
        }
    }
}
