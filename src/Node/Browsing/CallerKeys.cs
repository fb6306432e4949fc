using System.Globalization;
using System.Text;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Service;
using Trefoil.Client;
using Trefoil.Http;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.Node.Browsing;

/// <summary>Ends a key browser request with a problem response.</summary>
internal sealed class KeyProblem(string code, string detail) : Exception(detail)
{
    public string Code => code;
}

/// <summary>A key's type, TTL and size in bytes or elements. Each is null if the user may not read it.</summary>
internal sealed record KeySummary(ReadOnlyMemory<byte> Key, string? Type, long? TtlMs, long? Size);

/// <summary>RESP connections to the cluster for one HTTP request, authenticated with its credentials.</summary>
/// <remarks>The nodes enforce permissions. They are also checked here, so that the audit log has the client's address
/// and a listing causes no refusal per hidden key. Only the slot map is read with the node's own login.</remarks>
internal sealed class CallerKeys : IAsyncDisposable
{
    private static readonly Dictionary<string, CommandSpec> Specs = CommandRows.All.ToDictionary(row => row.Name);

    private readonly RequestIdentity _identity;
    private readonly Permissions _rights;
    private readonly ClusterClient _guide;
    private readonly ClusterClient _client;
    private readonly CancellationToken _aborted;
    private readonly CancellationTokenSource _deadline;

    public CallerKeys(NodeContext node, Exchange exchange, int database)
    {
        IsStandalone = node.Cluster.Topology.IsStandalone();
        (_identity, _rights, _aborted) = (exchange.Identity, Permissions.Of(exchange.Identity.User), exchange.Aborted);
        _deadline = CancellationTokenSource.CreateLinkedTokenSource(_aborted);
        _deadline.CancelAfter(exchange.TimeLeft * 0.8); // before a gateway gives up
        HostPort[] seeds =
        [
            .. node.Cluster.Topology.Nodes.OrderBy(member => member.Id != node.Cluster.Self)
                .Select(member => new HostPort(member.Endpoints.Host, member.Endpoints.RespPort)),
        ];
        var options = new ClusterClientOptions
        {
            Deadline = TimeSpan.FromMilliseconds(500),
            ConnectTimeout = exchange.TimeLeft * 0.4,
            Dialer = node.Security.Tls?.Dialer,
            IsDirect = true,
        };
        _guide = new(
            seeds, options with { Password = node.Password, NodePassword = _identity.Access.NodePassword }, node.Time);

        // An open server ignores an unknown user name and treats the client as the default user.
        var (name, given) =
            (_identity.User.Name, Http.Credentials.Read(Http.Credentials.TextOf(exchange.Context.Request, false), false));
        if (given is not null && (given.Name ?? name) == name)
        {
            options = options with { User = name, Password = () => Encoding.UTF8.GetString(given.Secret) };
        }

        _client = new(seeds, options with { Database = database }, node.Time) { Guide = _guide };
    }

    public bool IsStandalone { get; }

    public bool MayRead(ReadOnlySpan<byte> key) => _rights.MayRead(key);

    public void Require(string command) => Require(MayRun(command), $"+{command}");

    public void RequireKey(ReadOnlySpan<byte> key) => Require(MayRead(key), "a pattern that lets it read this key");

    /// <summary>Runs one SCAN from a cursor, limited to a contiguous slot range of one node.</summary>
    /// <returns>The keys that the user may read, in slot order unless standalone, and the next cursor.</returns>
    public async Task<(List<ReadOnlyMemory<byte>> Keys, ScanCursor Next)> ScanAsync(ScanCursor from, byte[] pattern, int count)
    {
        Client.SlotMap? map = null;
        var scan = new RespCommand([Word("SCAN"), Word(from.Value), Word("MATCH"), pattern, Word("COUNT"), Word(count)]);
        var reply = await CheckedAsync(async () =>
        {
            (var bytes, map) = await _client.ScanAsync(IsStandalone ? 0 : from.Slot, scan, _deadline.Token);
            return bytes;
        });
        var next = new ScanCursor(ulong.Parse(reply.Items![0].Text!, CultureInfo.InvariantCulture));
        var keys = reply.Items[1].Items!.Select(key => key.Bytes!.Value).Where(key => MayRead(key.Span));
        if (IsStandalone)
        {
            return ([.. keys], next.Value == 0 ? ScanCursor.At(HashSlot.Count) : next);
        }

        var end = from.Slot + 1;
        while (end < HashSlot.Count && map!.IndexOf(end) == map.IndexOf(from.Slot))
        {
            end++;
        }

        return (
            [.. keys.Where(key => HashSlot.Of(key.Span) < end)],
            next.Value == 0 || next.Slot >= end ? ScanCursor.At(end) : next);
    }

    /// <summary>Null if the key does not exist.</summary>
    public async Task<KeySummary?> DescribeAsync(ReadOnlyMemory<byte> key)
    {
        async Task<RespReply?> IfAllowedAsync(string? command) =>
            command is not null && MayRun(command) ? await ReadAsync(command, key) : null;

        var type = (await IfAllowedAsync("type"))?.Text;
        var ttl = (await IfAllowedAsync("pttl"))?.Integer;
        var size = await IfAllowedAsync(type switch
        {
            "string" => "strlen",
            "hash" => "hlen",
            "list" => "llen",
            "set" => "scard",
            "zset" => "zcard",
            _ => null,
        });
        return type == "none" || ttl == -2 ? null : new(key, type, ttl, size is { IsError: false } ? size.Integer : null);
    }

    /// <summary>Runs a command on a key. The only error returned is WRONGTYPE: the key was just replaced.</summary>
    public Task<RespReply> ReadAsync(string command, ReadOnlyMemory<byte> key, params object[] more)
    {
        Require(command);
        var words = new RespCommand([Word(command), key, .. more.Select(Word)]) { IsRepeatable = true };
        return CheckedAsync(() => _client.ForwardAsync(HashSlot.Of(key.Span), words, _deadline.Token));
    }

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _guide.DisposeAsync();
        _deadline.Dispose();
    }

    private static ReadOnlyMemory<byte> Word(object word) =>
        Encoding.ASCII.GetBytes(Convert.ToString(word, CultureInfo.InvariantCulture)!);

    private void Require(bool has, string right)
    {
        if (!has)
        {
            _identity.AuditRefusal($"needs {right}");
            throw new KeyProblem(ProblemCodes.Forbidden, $"user '{_identity.User.Name}' lacks {right}");
        }
    }

    private async Task<RespReply> CheckedAsync(Func<Task<byte[]>> call)
    {
        RespReply reply;
        try
        {
            reply = RespReply.Parse(await call());
        }
        catch (OperationCanceledException) when (!_aborted.IsCancellationRequested)
        {
            throw new KeyProblem(ProblemCodes.KeysUnavailable, "the shard did not answer in time");
        }

        bool Says(string code) => reply.Text!.Contains(code, StringComparison.Ordinal);
        return !reply.IsError || Says("WRONGTYPE") ? reply : throw new KeyProblem(
            Says("NOAUTH") || Says("WRONGPASS") ? ProblemCodes.Unauthenticated
            : Says("NOPERM") ? ProblemCodes.Forbidden
            : ProblemCodes.KeysUnavailable,
            reply.Text!);
    }

    private bool MayRun(string command) => _rights.Sets.Any(set => set.MayRun(Specs[command]));
}
