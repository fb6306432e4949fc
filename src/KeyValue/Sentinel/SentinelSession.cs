using System.Net;
using System.Text;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Server;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Sentinel;

/// <summary>One client of the Sentinel port: its login, protocol and subscriptions.</summary>
/// <remarks>Arguments are Latin-1 strings, one character per byte. Logins are those of the RESP port.</remarks>
internal sealed class SentinelSession(
    KeyValueServer server, SentinelCommand sentinel, RespWriter reply, IPAddress? from)
{
    private readonly long _id = server.Clients.NextId();
    private Caller? _caller;
    private string _name = "";

    public EventSubscriptions Subscriptions { get; } = new(sentinel, reply);

    /// <summary>Whether the connection must close once its replies are sent.</summary>
    public bool IsOver { get => field || (User is null && Subscriptions.Count > 0); private set; }

    private User? User => (_caller ?? (server.Guard.NeedsLogin ? null : server.Guard.Access.Anonymous))?.User;

    public async ValueTask RunAsync(string[] words)
    {
        var verb = words[0].ToLowerInvariant();
        switch (verb, words.Length)
        {
            case var _ when HttpLine.Begins(Bytes(verb)):
                HttpLine.Report(server.Guard.Access.Audit, from);
                IsOver = true;
                break;
            case ("auth", 2) when !server.Guard.NeedsLogin && !server.Guard.IsToken(Bytes(words[1])):
                reply.Error(Guard.NoPassword);
                break;
            case ("auth", 2 or 3):
                Answer(await LogInAsync(words.Length == 3 ? words[1] : Security.User.DefaultName, words[^1]));
                break;
            case ("hello", _):
                await HelloAsync(words);
                break;
            case ("quit", _):
                IsOver = true;
                reply.Ok();
                break;
            case var _ when User is null:
                reply.Error(Guard.NoAuth);
                break;
            case ("sentinel", _) when User is { } user:
                await sentinel.RunAsync(words, user, from, reply);
                break;
            default:
                Run(verb, words);
                break;
        }
    }

    private static byte[] Bytes(string word) => Encoding.Latin1.GetBytes(word);

    private void Run(string verb, string[] words)
    {
        switch (verb, words.Length)
        {
            case ("subscribe" or "psubscribe", > 1) or ("unsubscribe" or "punsubscribe", _):
                Subscriptions.Change(verb, words[1..]);
                break;
            case ("ping", 1 or 2) when Subscriptions.Count > 0 && reply.Protocol == 2:
                reply.Array(2);
                reply.Bulk("pong");
                reply.Bulk(Bytes(words.ElementAtOrDefault(1) ?? ""));
                break;
            case ("ping", 1):
                reply.Simple("PONG");
                break;
            case ("ping", 2):
                reply.Bulk(Bytes(words[1]));
                break;
            case ("role", 1):
                reply.Array(2);
                reply.Bulk("sentinel");
                reply.Array(1);
                reply.Bulk(sentinel.Name);
                break;
            case ("info", _):
                reply.Verbatim("txt", Info());
                break;
            case ("client", > 1):
                Client(words[1].ToLowerInvariant(), words[2..]);
                break;
            default:
                reply.Error($"ERR unknown command '{verb[..Math.Min(verb.Length, 64)]}', or wrong number of arguments. "
                    + $"This is the Sentinel port. Keys are on port {server.Settings.Port}");
                break;
        }
    }

    private void Client(string verb, string[] words)
    {
        switch (verb, words.Length)
        {
            case ("id", 0):
                reply.Integer(_id);
                break;
            case ("getname", 0) when _name.Length == 0:
                reply.Null();
                break;
            case ("getname", 0):
                reply.Bulk(Bytes(_name));
                break;
            case ("setname", 1):
                _name = words[0];
                reply.Ok();
                break;
            case ("setinfo", 2):
                reply.Ok(); // Only CLIENT LIST would show it, and this port has none.
                break;
            default:
                reply.Error("ERR unknown subcommand. The Sentinel port has CLIENT ID, GETNAME, SETNAME and SETINFO");
                break;
        }
    }

    private async ValueTask HelloAsync(string[] words)
    {
        var error = words.Length > 1 && words[1] is not ("2" or "3") ? "NOPROTO unsupported protocol version" : null;
        var name = _name;
        for (var i = 2; i < words.Length && error is null; i++)
        {
            switch (words[i].ToLowerInvariant(), words.Length - i)
            {
                case ("auth", > 2):
                    error = await LogInAsync(words[++i], words[++i]);
                    break;
                case ("setname", > 1):
                    name = words[++i];
                    break;
                default:
                    error = "ERR Syntax error in HELLO option";
                    break;
            }
        }

        if ((error ?? (User is null ? Guard.NoAuth : null)) is { } refusal)
        {
            reply.Error(refusal);
            return;
        }

        (_name, reply.Protocol) = (name, words.Length > 1 ? words[1][0] - '0' : reply.Protocol);
        reply.Map(6);
        Array.ForEach(["server", "redis", "version", CommandTable.RedisVersion, "proto"], reply.Bulk);
        reply.Integer(reply.Protocol);
        reply.Bulk("id");
        reply.Integer(_id);
        Array.ForEach(["mode", "sentinel", "modules"], reply.Bulk);
        reply.Array(0);
    }

    private async ValueTask<string?> LogInAsync(string name, string secret)
    {
        var (guard, user) = (server.Guard, Encoding.UTF8.GetString(Bytes(name)));
        var isDefault = user == Security.User.DefaultName;
        var login = await guard.Access.LoginAsync(isDefault ? null : user, Bytes(secret), from);
        if (login.Caller is { } caller)
        {
            _caller = caller;
            return null;
        }

        return login.IsEarly ? $"LOADING {Login.Early}" : login.IsThrottled ? Guard.Throttled : Guard.WrongPassword;
    }

    private void Answer(string? error)
    {
        if (error is null)
        {
            reply.Ok();
        }
        else
        {
            reply.Error(error);
        }
    }

    private string Info()
    {
        var head = $"# Server\r\nredis_version:{CommandTable.RedisVersion}\r\nredis_mode:sentinel\r\n"
            + $"run_id:{server.RunId}\r\n\r\n# Sentinel\r\n";
        return sentinel.View is not { } view ? head + "sentinel_masters:0\r\n"
            : $"{head}sentinel_masters:1\r\nmaster0:name={sentinel.Name},status={(view.IsPrimaryDown ? "odown" : "ok")},"
                + $"address={view.PrimaryAddress},slaves={view.Replicas.Count},"
                + $"sentinels={view.OtherSentinels.Count + 1}\r\n";
    }
}
