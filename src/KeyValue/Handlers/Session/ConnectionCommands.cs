using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Relay;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Session;

/// <summary>PING, ECHO, HELLO, AUTH, SELECT, QUIT, RESET, READONLY, READWRITE, ASKING.</summary>
internal sealed class ConnectionCommands(Guard guard)
{
    public IEnumerable<CommandBinding> Bindings =>
    [
        new("ping", Ping),
        new("echo", context => context.Reply.Bulk(context[1])),
        new("hello", Hello),
        new("auth", Auth),
        new("select", Data.Databases.Select),
        new("quit", Quit),
        new("reset", Reset),
        new("readonly", context => ReadOnly(context, true)),
        new("readwrite", context => ReadOnly(context, false)),
        RelayCommands.ClusterOnly(new("asking", Asking)),
    ];

    private static void Ping(CommandContext context)
    {
        switch (context.Count)
        {
            case <= 2 when context.Client.IsSubscribed && context.Reply.Protocol == 2:
                context.Reply.Array(2);
                context.Reply.Bulk("pong"u8);
                context.Reply.Bulk(context.Count == 2 ? context[1] : default);
                break;
            case 1:
                context.Reply.Raw("+PONG\r\n"u8);
                break;
            case 2:
                context.Reply.Bulk(context[1]);
                break;
            default:
                context.WrongArity();
                break;
        }
    }

    private void Hello(CommandContext context)
    {
        var protocol = context.Reply.Protocol;
        if (context.Count > 1)
        {
            if (!RespNumber.TryParse(context[1], out var asked))
            {
                context.Reply.Error("ERR Protocol version is not an integer or out of range"u8);
                return;
            }

            if (asked is not (2 or 3))
            {
                context.Reply.Error("NOPROTO unsupported protocol version"u8);
                return;
            }

            protocol = (int)asked;
        }

        var (login, name, problem) = HelloOptions(context);
        if (login == 0)
        {
            Finish(null);
        }
        else
        {
            guard.LogIn(context, Encoding.UTF8.GetString(context[login]), context[login + 1], Finish);
        }

        void Finish(string? refusal)
        {
            if ((refusal ?? problem) is { } error)
            {
                context.Reply.Error(Encoding.Latin1.GetBytes(error));
            }
            else if (guard.UserOf(context.Client) is null)
            {
                context.Reply.Error("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time"u8);
            }
            else
            {
                context.Client.Name = name ?? context.Client.Name;
                context.Reply.Protocol = protocol;
                DescribeServer(context);
            }
        }
    }

    /// <summary>Parses up to the first bad option. Login is the index of the user name, or 0.</summary>
    private static (int Login, string? Name, string? Problem) HelloOptions(CommandContext context)
    {
        var (login, name) = (0, (string?)null);
        for (var i = 2; i < context.Count; i++)
        {
            var left = context.Count - i - 1;
            if (context.Is(i, "AUTH"u8) && left >= 2)
            {
                login = i + 1;
                i += 2;
            }
            else if (!context.Is(i, "SETNAME"u8) || left == 0)
            {
                return (login, null, $"ERR Syntax error in HELLO option '{Encoding.Latin1.GetString(context[i])}'");
            }
            else if (ClientNames.IsValid(context[++i]))
            {
                name = Encoding.Latin1.GetString(context[i]);
            }
            else
            {
                return (login, null, "ERR Client names cannot contain spaces, newlines or special characters.");
            }
        }

        return (login, name, null);
    }

    private static void DescribeServer(CommandContext context)
    {
        var reply = context.Reply;
        var zone = context.Cluster.Topology.Find(context.Cluster.Self)?.Zone ?? "";
        reply.Map(zone.Length > 0 ? 8 : 7);
        reply.Bulk("server"u8);
        reply.Bulk("redis"u8);
        reply.Bulk("version"u8);
        reply.Bulk(CommandTable.RedisVersion);
        reply.Bulk("proto"u8);
        reply.Integer(reply.Protocol);
        reply.Bulk("id"u8);
        reply.Integer(context.Client.Id);
        reply.Bulk("mode"u8);
        reply.Bulk(context.Client.SeesStandalone ? "standalone"u8 : "cluster"u8);
        reply.Bulk("role"u8);
        reply.Bulk(context.Client.ShownPrimary is null ? "master"u8 : "replica"u8);
        reply.Bulk("modules"u8);
        reply.Array(0);
        if (zone.Length > 0)
        {
            reply.Bulk("availability_zone"u8);
            reply.Bulk(zone);
        }
    }

    private void Auth(CommandContext context)
    {
        if (context.Count > 3)
        {
            context.SyntaxError();
        }
        else if (context.Count == 2 && !guard.NeedsLogin && !guard.IsToken(context[1]))
        {
            context.Reply.Error(Guard.NoPassword);
        }
        else
        {
            var name = context.Count == 3 ? Encoding.UTF8.GetString(context[1]) : User.DefaultName;
            guard.LogIn(context, name, context[context.Count - 1], Finish);
        }

        void Finish(string? refusal)
        {
            if (refusal is null)
            {
                context.Reply.Ok();
            }
            else
            {
                context.Reply.Error(refusal);
            }
        }
    }

    private static void Quit(CommandContext context)
    {
        context.Reply.Ok();
        context.Client.CloseAfterReply = true;
    }

    private void Reset(CommandContext context)
    {
        context.Client.Reset(!guard.NeedsLogin);
        context.Client.TakeMail(); // what another thread published until then
        context.Reply.Simple("RESET"u8);
    }

    private static void ReadOnly(CommandContext context, bool value)
    {
        context.Client.ReadOnly = value && !context.Client.SeesStandalone; // There, only the primary answers.
        context.Reply.Ok();
    }

    private static void Asking(CommandContext context)
    {
        context.Client.Asking = true;
        context.Reply.Ok();
    }
}

/// <summary>Validates client names and library names.</summary>
internal static class ClientNames
{
    public static bool IsValid(ReadOnlySpan<byte> name) => name.IndexOfAnyExceptInRange((byte)'!', (byte)'~') < 0;

    /// <summary>True for printable ASCII without blanks; otherwise replies with <paramref name="complaint"/>.</summary>
    public static bool Accept(CommandContext context, ReadOnlySpan<byte> name, string complaint)
    {
        if (IsValid(name))
        {
            return true;
        }

        context.Reply.Error($"ERR {complaint}");
        return false;
    }
}
