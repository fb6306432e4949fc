using System.Globalization;
using System.Net;
using System.Text;
using Trefoil.Client;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Tracking;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>Commands that the gateway answers itself: server identity and connection state.</summary>
internal sealed partial class Session
{
    private const string UnwatchFirst =
        "ERR send UNWATCH first: through a gateway, this changes the connections to the nodes";

    private IPAddress? _address;
    private string _name = "";

    /// <summary>Null if the client must log in.</summary>
    private Permissions? Rights => Login == _proxy.Logins.Anonymous && _proxy.Logins.HasPassword ? null : Login.Rights;

    /// <summary>Whether a node holds state for this client.</summary>
    private bool HasNodeState =>
        _subscription is not null || _shards is { Count: > 0 } || _transaction.IsWatching || _tracking is not null;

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
                    : LogIn(words.Count == 3 ? Encoding.UTF8.GetString(words[1]) : null, words[^1], _own.Ok);
            case "acl|whoami":
                _own.Bulk(Login.Name);
                break;
            case "select" when !words[1].SequenceEqual("0"u8):
                return Error("ERR DB index is out of range: a cluster has only database 0");
            case "quit":
                Ok();
                return Step.Close;
            case "reset":
                return Reset();
            case "info" when NamesStatistics(words):
                return Alone(new("INFO", "stats"), InformWithEvictionsAsync);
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
            case "client|tracking":
                return Track(words);
            case "client|caching" or "client|getredir" or "client|trackinginfo":
                TrackingState.Answer(_tracking, words, _own);
                break;
            case "client|info" or "client|list":
                _own.Verbatim("txt", string.Create(
                    CultureInfo.InvariantCulture,
                    $"id={Id} addr={_socket.RemoteEndPoint} laddr={_socket.LocalEndPoint} name={_name} db=0 "
                    + $"redir={_tracking?.Options.Redirect ?? -1} resp={_own.Protocol}\n"));
                break;
            default:
                return Ok(); // READONLY, CLIENT SETINFO and the like: nothing that a shared connection could keep for one client.
        }

        return Respond();
    }

    /// <summary>CLIENT TRACKING. It runs alone, because it moves the client to other node connections.</summary>
    private Step Track(CommandArguments words)
    {
        if (TrackingOptions.Read(words, _tracking?.Options, id => _proxy.Find(id) is not null, out var next)
            is { } problem)
        {
            _own.Error(Encoding.Latin1.GetBytes(problem));
            return Respond();
        }

        if (_transaction.IsWatching)
        {
            return Error(UnwatchFirst);
        }

        _alone = async _ =>
        {
            var tracking = next is null ? null : _tracking ?? new(_proxy, _replies, next);
            if (tracking is null)
            {
                _tracking?.Dispose();
            }
            else if (await tracking.ChangeAsync(Login, _own.Protocol, next!) is { } refusal)
            {
                return ClientErrors.Error(refusal);
            }

            _tracking = tracking;
            Speak(_own.Protocol);
            return "+OK\r\n"u8.ToArray();
        };
        return Step.Alone;
    }

    private Step Ok()
    {
        _own.Ok();
        return Respond();
    }

    /// <summary>The error for a command that this client may not run; null if it may. The nodes check again.</summary>
    private string? Refusal(CommandSpec? spec, CommandArguments words)
    {
        if (Rights is not { } rights)
        {
            _proxy.Logins.Audit.Refused(null, _address, spec?.Name ?? "unknown command", "not authenticated");
            return Guard.NoAuth;
        }

        if (spec is null || rights.Check(spec, words, database: 0) is not { } denial)
        {
            return null;
        }

        _proxy.Logins.Audit.Refused(Login.Name, _address, spec.Name, $"no permission for the {denial.Reason}");
        return denial.Error(Login.Name);
    }

    /// <summary>Has a node check the credentials. On success, <paramref name="answer"/> writes the reply.</summary>
    private Step LogIn(string? name, ReadOnlySpan<byte> secret, Action answer)
    {
        var (password, logins) = (Encoding.UTF8.GetString(secret), _proxy.Logins);
        _alone = async _ =>
        {
            var (login, error) = await logins.LogInAsync(name ?? User.DefaultName, password, _address);
            if (login is null || (login == logins.Anonymous && name is null))
            {
                _own.Error(login is null ? error : Guard.NoPassword);
            }
            else if (login != Login && HasNodeState)
            {
                logins.Release(login);
                _own.Error("ERR send RESET first: through a gateway, subscriptions, watches and tracking "
                    + "belong to one login");
            }
            else
            {
                Use(login);
                answer();
            }

            var reply = _own.Written.ToArray();
            _own.Drain(_own.Length);
            return reply;
        };
        return Step.Alone;
    }

    private void Use(NodeLogin login)
    {
        if (login != Login)
        {
            Interlocked.Exchange(ref _shards, null)?.Dispose(); // It has no channels, and the old login's connections.
        }

        _proxy.Logins.Release(Login);
        Login = login;
        _parser.Unauthenticated = Rights is null;
        Speak(_own.Protocol);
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

        if (protocol != _own.Protocol && _transaction.IsWatching)
        {
            return Error(UnwatchFirst);
        }

        var (login, name) = (0, _name);
        for (var i = 2; i < words.Count; i++)
        {
            if (words.Is(i, "AUTH"u8) && i + 2 < words.Count)
            {
                login = i + 1;
                i += 2;
            }
            else if (words.Is(i, "SETNAME"u8) && i + 1 < words.Count)
            {
                name = Encoding.Latin1.GetString(words[++i]);
            }
            else
            {
                return Error($"ERR Syntax error in HELLO option '{Encoding.UTF8.GetString(words[i])}'");
            }
        }

        if (login > 0)
        {
            var hello = IsForPrimary ? Encode(words) : null;
            return LogIn(
                Encoding.UTF8.GetString(words[login]), words[login + 1], hello is null ? Greet : () => _hello = hello);
        }

        if (Rights is null)
        {
            return Error("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO <proto> AUTH <user> <pass> option can be used to authenticate the client and select the RESP protocol version at the same time");
        }

        if (IsForPrimary)
        {
            return Step.Pass;
        }

        Greet();
        return Respond();

        void Greet()
        {
            _name = name;
            Speak((int)protocol);
            Describe();
        }
    }

    /// <summary>Nodes reply in the client's RESP version, so their replies can be forwarded unchanged.</summary>
    private void Speak(int protocol)
    {
        _tracking?.Speak(Login, protocol);
        var cluster = _tracking?.Links?.Cluster ?? Login.Cluster(protocol);
        if (cluster != _routes.Cluster)
        {
            _own.Protocol = protocol;
            _shards?.Protocol = protocol;
            _routes = new Routes(cluster);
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
        Interlocked.Exchange(ref _shards, null)?.Dispose();
        _transaction.Dispose();
        Interlocked.Exchange(ref _tracking, null)?.Dispose();
        _name = "";
        Use(_proxy.Logins.Anonymous);
        Speak(2);
        _own.Simple("RESET"u8);
        return Respond();
    }

    /// <summary>The INFO text: fields that clients check on connecting, and the gateway's own state.</summary>
    private static bool NamesStatistics(CommandArguments words)
    {
        for (var i = 1; i < words.Count; i++)
        {
            if (Ascii.EqualsIgnoreCase(words[i], "stats"u8))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Only this form of INFO asks the primaries, so that a health check needs none of them.</summary>
    private async Task<byte[]> InformWithEvictionsAsync(RespCommand statistics, CancellationToken cancellation)
    {
        var replies = await _routes.Cluster.ForwardToAllAsync(statistics, cancellation);
        if (Array.Find(replies, reply => reply[0] == (byte)'-') is { } failed)
        {
            return failed;
        }

        var evicted = replies.Sum(reply => InfoFields.Read(RespReply.Parse(reply).Text).Number("evicted_keys"));
        using var answer = new RespWriter { Protocol = _own.Protocol };
        answer.Verbatim("txt", Information(FormattableString.Invariant($"\nevicted_keys:{evicted}")));
        return answer.Written.ToArray();
    }

    private string Information(string moreStatistics = "") => string.Create(CultureInfo.InvariantCulture, $"""
        # Server
        redis_version:{CommandTable.RedisVersion}
        server_name:{ServerVersion.Name}
        valkey_version:{ServerVersion.Valkey}
        redis_mode:standalone
        server_mode:standalone
        trefoil_role:gateway
        process_id:{Environment.ProcessId}
        tcp_port:{((IPEndPoint)_socket.LocalEndPoint!).Port}

        # Clients
        connected_clients:{_proxy.Clients}

        # Persistence
        loading:0

        # Stats
        total_connections_received:{_proxy.Connections}
        total_commands_processed:{_proxy.Commands + _commands}{moreStatistics}

        # Replication
        role:master
        connected_slaves:0

        # Cluster
        cluster_enabled:0

        """).ReplaceLineEndings("\r\n");
}
