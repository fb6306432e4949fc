using System.Globalization;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Trefoil.KeyValue.Commands;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>What the gateway answers itself: who it is, and what concerns this connection.</summary>
internal sealed partial class Session
{
    private bool _isAuthenticated;
    private string _name = "";

    private Step AnswerHere(CommandSpec spec, CommandArguments words)
    {
        switch (spec.Name)
        {
            case "ping" when words.Count == 1:
                _own.Simple("PONG"u8);
                break;
            case "ping" or "echo":
                _own.Bulk(words[1]);
                break;
            case "hello":
                return Hello(words);
            case "auth":
                return words.Count > 3 ? Error("ERR syntax error")
                    : _proxy.Password().Length == 0 && words.Count == 2
                        ? Error("ERR AUTH <password> called without any password configured for the default user. Are you sure your configuration is correct?")
                    : Authenticate(words.Count == 3 ? words[1] : "default"u8, words[^1]) ? Ok() : Error(WrongPassword);
            case "select" when !words[1].SequenceEqual("0"u8):
                return Error("ERR DB index is out of range: a cluster has only database 0");
            case "quit":
                Ok();
                return Step.Close;
            case "reset":
                return Reset();
            case "info":
                _own.Verbatim("txt", Information());
                break;
            case "client|id":
                _own.Integer(Id);
                break;
            case "client|getname":
                _own.Bulk(_name);
                break;
            case "client|setname":
                _name = Encoding.Latin1.GetString(words[2]);
                return Ok();
            case "client|info" or "client|list":
                _own.Verbatim("txt", string.Create(
                    CultureInfo.InvariantCulture, $"id={Id} addr={_socket.RemoteEndPoint} laddr={_socket.LocalEndPoint} name={_name} db=0 resp={_own.Protocol}\n"));
                break;
            default:
                return Ok(); // READONLY, CLIENT SETINFO and the like: nothing that a shared connection could keep for one client.
        }

        return Respond();
    }

    private static string WrongPassword => "WRONGPASS invalid username-password pair or user is disabled.";

    private Step Ok()
    {
        _own.Ok();
        return Respond();
    }

    private bool Authenticate(ReadOnlySpan<byte> user, ReadOnlySpan<byte> password)
    {
        var expected = Encoding.UTF8.GetBytes(_proxy.Password());
        var isRight = user.SequenceEqual("default"u8) && (expected.Length == 0 || CryptographicOperations.FixedTimeEquals(expected, password));
        _isAuthenticated |= isRight;
        _parser.Unauthenticated = !_isAuthenticated;
        return isRight;
    }

    private Step Hello(CommandArguments words)
    {
        if (!_replies.IsIdle)
        {
            return Step.Settle; // Replies on their way have the old form.
        }

        long protocol = _own.Protocol;
        if (words.Count > 1 && !RespNumber.TryParse(words[1], out protocol))
        {
            return Error("ERR Protocol version is not an integer or out of range");
        }

        if (protocol is not (2 or 3))
        {
            return Error("NOPROTO unsupported protocol version");
        }

        for (var i = 2; i < words.Count; i++)
        {
            if (words.Is(i, "AUTH"u8) && i + 2 < words.Count)
            {
                if (!Authenticate(words[i + 1], words[i + 2]))
                {
                    return Error(WrongPassword);
                }

                i += 2;
            }
            else if (words.Is(i, "SETNAME"u8) && i + 1 < words.Count)
            {
                _name = Encoding.Latin1.GetString(words[++i]);
            }
            else
            {
                return Error($"ERR Syntax error in HELLO option '{Encoding.UTF8.GetString(words[i])}'");
            }
        }

        if (!_isAuthenticated)
        {
            return Error("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time");
        }

        Speak((int)protocol);
        Describe();
        return Respond();
    }

    /// <summary>Nodes reply in the client's form, so what they say can be passed on as it is.</summary>
    private void Speak(int protocol)
    {
        if (protocol != _own.Protocol)
        {
            _own.Protocol = protocol;
            _routes = new Routes(_proxy.Cluster(protocol));
            _routes.Renew();
        }
    }

    private void Describe()
    {
        (string, string)[] texts = [("server", "redis"), ("version", CommandTable.RedisVersion), ("mode", "standalone"), ("role", "master")];
        _own.Map(texts.Length + 3);
        foreach (var (name, value) in texts)
        {
            _own.Bulk(name);
            _own.Bulk(value);
        }

        _own.Bulk("proto"u8);
        _own.Integer(_own.Protocol);
        _own.Bulk("id"u8);
        _own.Integer(Id);
        _own.Bulk("modules"u8);
        _own.Array(0);
    }

    private Step Reset()
    {
        if (!_replies.IsIdle)
        {
            return Step.Settle;
        }

        _subscription?.Dispose();
        _subscription = null;
        _transaction.Dispose();
        _name = "";
        _isAuthenticated = _proxy.Password().Length == 0;
        _parser.Unauthenticated = !_isAuthenticated;
        Speak(2);
        _own.Simple("RESET"u8);
        return Respond();
    }

    /// <summary>What clients look for when they connect, and what is true of a gateway.</summary>
    private string Information() => string.Create(CultureInfo.InvariantCulture, $"""
        # Server
        redis_version:{CommandTable.RedisVersion}
        redis_mode:standalone
        trefoil_role:gateway
        process_id:{Environment.ProcessId}
        tcp_port:{((IPEndPoint)_socket.LocalEndPoint!).Port}

        # Clients
        connected_clients:{_proxy.Clients}

        # Persistence
        loading:0

        # Stats
        total_connections_received:{_proxy.Connections}
        total_commands_processed:{_proxy.Commands + _commands}

        # Replication
        role:master
        connected_slaves:0

        # Cluster
        cluster_enabled:0

        """).ReplaceLineEndings("\r\n");
}
