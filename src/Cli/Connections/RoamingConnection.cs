using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Connections;

/// <summary>A connection that moves between nodes and keeps its login and settings.</summary>
internal sealed class RoamingConnection(HostPort seed, ClusterClientOptions options, TimeProvider time)
    : IAsyncDisposable
{
    private readonly OrderedDictionary<string, RespCommand> _setup = [];
    private List<HostPort> _known = [seed];
    private RespConnection? _connection;
    private ReplyInbox _inbox = new();
    private bool _hasConnected;

    /// <summary>Whether to discover other nodes from each node, which a session needs to survive a failover.</summary>
    public bool LearnsNodes { get; init; }

    /// <summary>The node of the current or last connection.</summary>
    public HostPort Node { get; private set; } = seed;

    /// <summary>The argument of the last SELECT.</summary>
    public string Database => _setup.TryGetValue("select", out var select) ? select.Word(1) : "0";

    public bool IsOpen => _connection is { IsOpen: true };

    /// <summary>Replaces the connection. After a failure there is none, and <see cref="Node"/> is unchanged.</summary>
    public async Task<CliFailure?> ConnectAsync(HostPort node, CancellationToken cancellation)
    {
        // After the first connection, use a shorter timeout so that a dead node leaves time to try others.
        var how = _hasConnected ? options with { ConnectTimeout = options.ConnectTimeout / 3 } : options;
        await CloseAsync();
        (_connection, var why) = await RespConnection.OpenAsync(node, how, time, _inbox = new(), cancellation);
        cancellation.ThrowIfCancellationRequested();
        if (_connection is null)
        {
            return NodeCalls.FailureOf(RespReply.Error($"{NodeCalls.UnreachableCode} {Screen.Safe(why!)}"), node);
        }

        foreach (var (kind, command) in _setup.ToList())
        {
            if (await AskAsync(command, cancellation) is { IsError: true } refusal)
            {
                var isRefused = IsOpen && _setup.Remove(kind);
                await CloseAsync();
                return isRefused
                    ? Refused(node, command, Screen.Safe(refusal.Text!))
                    : CliFailure.Unreachable($"{node} closed the connection.");
            }
        }

        (Node, _hasConnected) = (node, true);
        await LearnAsync(cancellation);
        return null;
    }

    /// <summary>Connects to the last node, or else to any other that is known.</summary>
    public async Task<CliFailure?> ReconnectAsync(CancellationToken cancellation)
    {
        CliFailure? first = null;
        foreach (var node in _known.Prepend(Node).Distinct().ToList())
        {
            var failure = await ConnectAsync(node, cancellation);
            if (failure is not { ExitCode: ExitCodes.Unreachable })
            {
                return failure;
            }

            first ??= failure;
        }

        return first;
    }

    /// <summary>Records a successful command if it set state that a new connection needs too.</summary>
    public async Task RememberAsync(RespCommand command, CancellationToken cancellation)
    {
        var kind = (command.Word(0), command.Word(1)) switch
        {
            ("auth", _) => "auth",
            ("hello", not "") => command.Word(2) == "auth" || command.Word(4) == "auth" ? "auth" : "hello",
            ("readonly" or "readwrite", _) => "readonly",
            ("select", _) => "select",
            ("client", "setname" or "no-evict" or "no-touch" or "tracking") => command.Word(1),
            _ => null,
        };
        if (command.Word(0) == "reset")
        {
            _setup.Clear();
            _setup.Add("reset", command);
        }
        else if (kind is not null)
        {
            // A login stays first, because the other commands may need it.
            _setup.Remove(kind);
            _setup.Insert(kind == "auth" ? _setup.IndexOf("reset") + 1 : _setup.Count, kind, command);
        }

        if (kind == "auth")
        {
            if (command.Word(0) == "hello")
            {
                _setup["hello"] = new("HELLO", command.Word(1)); // The protocol outlives this login.
            }

            await LearnAsync(cancellation);
        }
    }

    public void Send(RespCommand command) => _connection?.Post([command]);

    /// <summary>The next reply or push; null if the connection ended.</summary>
    public ValueTask<RespReply?> NextAsync(CancellationToken cancellation) => _inbox.NextAsync(cancellation);

    /// <summary>Runs one of the client's own commands. Without a reply in time, the connection is closed.</summary>
    public async Task<RespReply> AskAsync(RespCommand command, CancellationToken cancellation)
    {
        try
        {
            return _connection is null ? RespReply.Error("ERR not connected")
                : await _connection.SendAsync(command, cancellation).WaitAsync(Timeouts.Reply, time, cancellation);
        }
        catch (TimeoutException)
        {
            await CloseAsync();
            return RespReply.Error($"ERR no reply within {Timeouts.Reply.TotalSeconds:0} s");
        }
    }

    public async Task CloseAsync()
    {
        _inbox.Close();
        if (Interlocked.Exchange(ref _connection, null) is { } connection)
        {
            await connection.DisposeAsync();
        }
    }

    public ValueTask DisposeAsync() => new(CloseAsync());

    private CliFailure Refused(HostPort node, RespCommand command, string error) => _hasConnected
        ? CliFailure.Failed(
            $"{node} refused this session's {command.Word(0).ToUpperInvariant()}, which no longer applies: {error}")
        : NodeCalls.FailureOf(RespReply.Error(error), node, command.Word(0).ToUpperInvariant(), command.Word(1))!;

    private async Task LearnAsync(CancellationToken cancellation)
    {
        var others = LearnsNodes ? NodeList.Others(await ListNodesAsync(cancellation), Node) : [];
        _known = [.. others.Concat(_known).Append(Node).Distinct()];
    }

    /// <summary>A standalone cluster shows its nodes only to a local connection.</summary>
    private async Task<RespReply> ListNodesAsync(CancellationToken cancellation)
    {
        var reply = await AskAsync(new("CLUSTER", "NODES"), cancellation);
        if (options.IsLocal || !reply.IsError || !reply.Text!.EndsWith("cluster support disabled", StringComparison.Ordinal))
        {
            return reply;
        }

        await using var local = new RoamingConnection(Node, options with { IsLocal = true }, time);
        if (_setup.TryGetValue("auth", out var login))
        {
            local._setup.Add("auth", login);
        }

        return await local.ConnectAsync(Node, cancellation) is null ? await local.ListNodesAsync(cancellation) : reply;
    }
}
