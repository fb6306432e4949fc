using System.Text;
using Trefoil.Client;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Gateway.Keys;

/// <summary>What a node said about a credential.</summary>
internal enum Verdict
{
    Accepted,
    Refused,
    Throttled,
    Unreachable,
}

/// <summary>The connections to the nodes that are logged in with one credential, or with none. Thread-safe.</summary>
/// <remarks>The nodes enforce the user's rules. The copy in <see cref="Rights"/> is for what the gateway does itself.</remarks>
internal sealed class NodeLogin : IAsyncDisposable
{
    private static readonly RespCommand AskRights = new("TREFOIL.RIGHTS");

    private readonly Lock _lock = new();
    private readonly ClusterClient _guide;
    private readonly ClusterClient[] _clusters;
    private readonly IReadOnlyList<HostPort> _seeds;
    private readonly TimeProvider _time;
    private readonly ClusterClientOptions _options;
    private readonly RespCommand? _auth;
    private Task<Verdict>? _checking; // under _lock
    private volatile Permissions? _rights = Permissions.Of(User.Default);
    private string _rules = "";

    /// <param name="guide">The gateway's own connections, which supply the slot map.</param>
    /// <param name="seeds">RESP ports of some nodes.</param>
    /// <param name="options">With the credential, if any.</param>
    /// <param name="sharesGuide">The guide has no credential either, so its connections will do.</param>
    /// <param name="time">For timeouts.</param>
    public NodeLogin(
        ClusterClient guide, IReadOnlyList<HostPort> seeds, ClusterClientOptions options, bool sharesGuide, TimeProvider time)
    {
        (_guide, _seeds, _time, _options) = (guide, seeds, time, options);
        _auth = options.User.Length == 0 ? null : new("AUTH", options.User, options.Password());
        options = options with { Refused = () => _ = Task.Run(CheckAsync) };
        _clusters =
        [
            sharesGuide ? guide : new(seeds, options, time) { Guide = guide },
            new(seeds, options with { Protocol = 3 }, time) { Guide = guide },
        ];
    }

    /// <summary>The user's rules at the last check; null if that was refused.</summary>
    public Permissions? Rights => _rights;

    /// <summary>The user, who for a token may differ from the name that was sent.</summary>
    public string Name { get; private set; } = User.DefaultName;

    /// <summary>False if the user takes any password.</summary>
    public bool IsProven { get; private set; }

    /// <summary>False until a node has accepted the credential.</summary>
    public bool WasAccepted { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>Called when a node refuses the credential.</summary>
    public Action<NodeLogin> Revoked { get; init; } = _ => { };

    /// <summary>What logs a connection in; null for the anonymous login.</summary>
    public Credentials? Credentials => (_options.User, _options.Password()) switch
    {
        ("", "") => null,
        var (user, password) => new(user.Length > 0 ? user : User.DefaultName, Encoding.UTF8.GetBytes(password)),
    };

    public IReadOnlyList<ClusterClient> Clusters => _clusters;

    /// <summary>Connections on which the nodes reply in this version of RESP.</summary>
    public ClusterClient Cluster(int protocol) => _clusters[protocol - 2];

    /// <summary>Connections with this credential for one client alone. The caller disposes them.</summary>
    public ClusterClient PrivateCluster(
        int protocol, IReplyReceiver listener, Func<RespConnection, bool, Task<string?>> prepare) =>
        new(_seeds, _options with { Protocol = protocol, Listener = listener, Prepare = prepare }, _time)
        {
            Guide = _guide,
        };

    /// <summary>Asks a node about the credential, and updates <see cref="Rights"/>. Concurrent callers share the answer.</summary>
    public Task<Verdict> CheckAsync()
    {
        lock (_lock)
        {
            // A refused credential is not sent again: each failure counts against the gateway's address.
            return _checking is { IsCompleted: false } || (_auth is not null && _rights is null) ? _checking!
                : _checking = Task.Run(AskNodesAsync);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var cluster in _clusters.Where(cluster => cluster != _guide))
        {
            await cluster.DisposeAsync();
        }
    }

    private async Task<Verdict> AskNodesAsync()
    {
        var cluster = _clusters[0];
        var nodes = _guide.Map.Nodes.Concat(cluster.Map.Nodes).Concat(_seeds).Distinct();
        foreach (var node in nodes.OrderBy(node => (cluster.OpenTo(node) is null, _guide.OpenTo(node) is null)).ToList())
        {
            var reply = await AskAsync(node);
            if (reply is null)
            {
                continue;
            }

            // A failed handshake is reported as UNREACHABLE, with the node's error at the end.
            var error = reply.IsError ? reply.Text! : "";
            if (error.EndsWith(Guard.WrongPassword, StringComparison.Ordinal) || error == Guard.NoAuth)
            {
                _rights = null;
                Revoked(this);
                return Verdict.Refused;
            }

            if (error.EndsWith(Guard.Throttled, StringComparison.Ordinal))
            {
                return Verdict.Throttled;
            }

            if (reply.Items is [{ Text: { } name }, var proven, { Items: { } rules }])
            {
                Accept(name, isProven: proven.Integer == 1, rules);
                WasAccepted = true;
                return Verdict.Accepted;
            }
        }

        return Verdict.Unreachable;
    }

    /// <summary>AUTH is sent again, since a node keeps open connections when <c>requirepass</c> changes.</summary>
    private async Task<RespReply?> AskAsync(HostPort node)
    {
        // A new connection gives up on a silent node by itself, but waits for its login.
        var timeout = _clusters[0].OpenTo(node) is null ? RespSocket.LoginTimeout : _options.ConnectTimeout;
        using var deadline = new CancellationTokenSource(timeout, _time);
        try
        {
            return _auth is not null && await SendAsync(_auth) is { IsError: true } refusal ? refusal
                : await SendAsync(AskRights);
        }
        catch (Exception error) when (error is OperationCanceledException or ObjectDisposedException)
        {
            return null;
        }

        Task<RespReply> SendAsync(RespCommand command) => _clusters[0].SendToAsync(node, command, deadline.Token);
    }

    private void Accept(string name, bool isProven, IEnumerable<RespReply> items)
    {
        string[] rules = ["-@all", .. items.Select(rule => rule.Text ?? "")];
        (Name, IsProven) = (name, isProven);
        if (string.Join(' ', rules) is var text && (text != _rules || _rights is null))
        {
            (_rules, _rights) = (text, Permissions.Of(UserRules.Apply(new(name), rules, out _) ?? new(name)));
        }
    }
}
