using System.Collections.Concurrent;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>The cluster that an import writes to. One caller at a time.</summary>
/// <remarks>Commands for a sharded cluster go to each slot's owner. A standalone cluster or a gateway has one address.
/// Each database has its own connections, so no command depends on an earlier SELECT.</remarks>
internal sealed class ImportTarget(ServerAccess access, TimeProvider time) : IAsyncDisposable
{
    private const string Aborted = "EXECABORT Transaction discarded because of: ";

    private static readonly TimeSpan Silence = 2 * Timeouts.Reply;
    private static readonly RetrySchedule Pauses = new(TimeSpan.FromMilliseconds(50), TimeSpan.FromMilliseconds(500));
    private static readonly RedirectPolicy Policy = new(Pauses with { Immediate = 1, Deadline = Timeouts.Progress })
    {
        WaitsOut = [.. RedirectPolicy.NotRun, "BUSY", "NOREPLICAS", "READONLY", "MASTERDOWN"],
    };

    private readonly Dictionary<(HostPort Node, int Database), RespConnection> _connections = [];
    private readonly ConcurrentDictionary<HostPort, string> _replicas = [];
    private List<HostPort> _known = [access.Node];
    private SlotMap? _map;
    private string _problem = "";

    public bool IsSharded { get; private set; }

    /// <summary>Detects the kind of target and discovers its other nodes.</summary>
    public async Task ConnectAsync(CancellationToken cancellation)
    {
        var slots = await AskAsync(access.Node, new("CLUSTER", "SLOTS"), cancellation);
        var isGateway = slots.IsError && slots.Text!.Contains("through a gateway", StringComparison.Ordinal);
        IsSharded = !slots.IsError || isGateway;
        if (!IsSharded && !slots.Text!.EndsWith("cluster support disabled", StringComparison.Ordinal))
        {
            throw new ImportStopped(NodeCalls.FailureOf(slots, access.Node, "CLUSTER SLOTS")!);
        }

        _map = SlotMap.Parse(slots, access.Node);
        if (_map is { Nodes.Count: 0 })
        {
            throw new ImportStopped($"no node of {access.Node} serves slots. Run `trefoil cluster check`.");
        }

        var options = access.Options with { IsLocal = true, ConnectTimeout = Timeouts.Reply };
        await using var local = new RoamingConnection(access.Node, options, time);
        if (!isGateway && await local.ConnectAsync(access.Node, cancellation) is null)
        {
            _known.AddRange(NodeList.Others(await local.AskAsync(new("CLUSTER", "NODES"), cancellation), access.Node));
        }
    }

    /// <summary>An empty unit per primary, or just one if the target has a single address.</summary>
    public List<WriteUnit> Primaries(int database) =>
    [
        .. Enumerable.Range(0, _map is null ? 1 : HashSlot.Count).Where(slot => _map?.IndexOf(slot) != -1)
            .DistinctBy(NodeOf).Select(slot => new WriteUnit(database, slot) { IsRepeatable = true }),
    ];

    /// <summary>Runs a repeatable command on every primary.</summary>
    public async Task<List<RespReply>> EverywhereAsync(
        int database, RespCommand command, CancellationToken cancellation)
    {
        await RefreshAsync(cancellation);
        var units = Primaries(database);
        units.ForEach(unit => unit.Commands.Add(command));
        await RunAsync(units, cancellation);
        return units.ConvertAll(unit => unit.Replies![0]);
    }

    /// <summary>If the user lacks permission to check, fails when <paramref name="mustKnow"/> is set and otherwise
    /// returns false.</summary>
    public async Task<bool> IsEmptyAsync(bool mustKnow, CancellationToken cancellation)
    {
        var replies = await EverywhereAsync(0, IsSharded ? new("DBSIZE") : new("INFO", "keyspace"), cancellation);
        return replies.Find(reply => reply.IsError) is { } error
            ? (mustKnow ? throw Refusal(error, "to count its keys") : false)
            : replies.TrueForAll(
                reply => reply.Integer == 0 && !reply.Text!.Contains("keys=", StringComparison.Ordinal));
    }

    /// <summary>The failure for a non-retryable error reply.</summary>
    public ImportStopped Refusal(RespReply error, string what) => new(
        ServerAccess.Explain(access.Node, error.Text!)
            ?? CliFailure.Failed($"the target refused {what}: {Screen.Safe(error.Text!)}"));

    /// <summary>Runs all units in any order. Resends commands that definitely did not run.</summary>
    public async Task RunAsync(IReadOnlyList<WriteUnit> units, CancellationToken cancellation)
    {
        var (pending, start) = (units.ToList(), time.GetTimestamp());
        for (var round = 1; ; round++)
        {
            var exchanges = new List<Task>();
            foreach (var group in pending.GroupBy(unit => (Node: unit.Asked ?? NodeOf(unit.Slot), unit.Database)))
            {
                exchanges.Add(ExchangeAsync(await OpenAsync(group.Key, cancellation), [.. group], cancellation));
            }

            await Task.WhenAll(exchanges);
            pending.RemoveAll(unit => unit.IsDone);
            if (pending.Count == 0)
            {
                return;
            }

            if (Policy.Retries.After(round, time.GetElapsedTime(start)) is not { } pause)
            {
                throw new ImportStopped(CliFailure.Unreachable(
                    $"the target took no writes for {Timeouts.Progress.TotalSeconds:0} s: {Screen.Safe(_problem)}"));
            }

            await Task.Delay(pause, time, cancellation);
            await RefreshAsync(cancellation);
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var connection in _connections.Values)
        {
            await connection.DisposeAsync();
        }
    }

    private HostPort NodeOf(int slot) => _map?.OwnerOf(slot) ?? _known[0];

    private async Task RefreshAsync(CancellationToken cancellation)
    {
        foreach (var node in _map is null ? [] : _known.Union(_map.Nodes).ToList())
        {
            if (SlotMap.Parse(await AskAsync(node, new("CLUSTER", "SLOTS"), cancellation), node)
                is { Nodes.Count: > 0 } map)
            {
                _map = map;
                return;
            }
        }
    }

    private async Task<RespReply> AskAsync(HostPort node, RespCommand command, CancellationToken cancellation) =>
        await OpenAsync((node, 0), cancellation) is { } connection
            ? RespReply.Parse((await SendAsync(connection, [command], cancellation))[0])
            : RespReply.Error($"{NodeCalls.UnreachableCode} {_problem}");

    /// <summary>Returns null if the node is unreachable. Other nodes are then preferred.</summary>
    private async Task<RespConnection?> OpenAsync((HostPort Node, int Database) to, CancellationToken cancellation)
    {
        if (_connections.GetValueOrDefault(to) is { IsOpen: true } open)
        {
            return open;
        }

        if (_connections.Remove(to, out var closed))
        {
            await closed.DisposeAsync();
        }

        var options = access.Options with { Database = to.Database, ConnectTimeout = Timeouts.Reply / 3 };
        var (connection, why) = await RespConnection.OpenAsync(to.Node, options, time, null, cancellation);
        cancellation.ThrowIfCancellationRequested();
        if (connection is not null)
        {
            _replicas.TryRemove(to.Node, out _);
            return _connections[to] = connection;
        }

        Demote(to.Node, why!);
        return ServerAccess.Explain(to.Node, why!) is { ExitCode: not ExitCodes.Unreachable } refused
            ? throw new ImportStopped(refused)
            : null;
    }

    private void Demote(HostPort node, string why) =>
        (_known, _problem) = ([.. _known.OrderBy(other => other == node)], why);

    /// <summary>Closes the connection to an unresponsive node, which completes all pending commands.</summary>
    private async Task<byte[][]> SendAsync(
        RespConnection connection, List<RespCommand> commands, CancellationToken cancellation)
    {
        using var watch = time.CreateTimer(_ => connection.EndIfSilent(Silence), null, Silence, Timeouts.Glance);
        var replies = await connection.ExchangeAsync(commands, cancellation);
        if (!connection.IsOpen)
        {
            Demote(connection.Address, RespSocket.Closed);
        }

        return replies;
    }

    private async Task ExchangeAsync(RespConnection? connection, List<WriteUnit> units, CancellationToken cancellation)
    {
        if (connection is null)
        {
            units.ForEach(unit => unit.Asked = null);
            return;
        }

        var framed = units.ConvertAll(unit => unit.Framed());
        var replies = await SendAsync(connection, [.. framed.SelectMany(commands => commands)], cancellation);
        var isSafe = await ReplicateAsync(connection, cancellation);
        var at = 0;
        foreach (var (unit, commands) in units.Zip(framed))
        {
            Settle(unit, replies.AsSpan(at, commands.Count)[(unit.Asked is null ? 0 : 1)..], connection.Address);
            at += commands.Count;
            if (!isSafe && unit.Replies is not null)
            {
                (unit.Replies, unit.WasLost) = (null, true);
            }
        }
    }

    /// <summary>False if the node was lost before its asynchronous replicas received the writes.</summary>
    private async Task<bool> ReplicateAsync(RespConnection connection, CancellationToken cancellation)
    {
        async Task<RespReply> CallAsync(RespCommand command) =>
            RespReply.Parse((await SendAsync(connection, [command], cancellation))[0]);

        if (!_replicas.TryGetValue(connection.Address, out var count))
        {
            count = _replicas[connection.Address] =
                (await CallAsync(SourceCalls.Replication)).Field("connected_slaves");
        }

        if (count is "" or "0")
        {
            return count == "0" || connection.IsOpen;
        }

        var reply = await CallAsync(new("WAIT", count, "1000"));
        if (reply.Text != count)
        {
            _replicas.TryRemove(connection.Address, out _);
        }

        return !reply.IsError || reply.Text!.StartsWith("NOPERM", StringComparison.Ordinal);
    }

    private void Settle(WriteUnit unit, ReadOnlySpan<byte[]> replies, HostPort node)
    {
        unit.Asked = null;
        var last = RespReply.Parse(replies[^1]);
        if (!last.IsError)
        {
            unit.Replies = replies.Length > 1 ? last.Items : [last];
            return;
        }

        // If MULTI was rejected, the commands after it may have run outside a transaction.
        var all = replies.ToArray();
        if (ClientErrors.IsLost(replies[^1]) || (all[0][0] == '-' && Array.Exists(all, reply => reply[0] != '-')))
        {
            (unit.WasLost, _problem) = (true, last.Text!);
            return;
        }

        var text = RespReply.Parse(Array.Find(all, reply => reply[0] == '-')).Text!;
        var error = RespReply.Error(
            _problem = text.StartsWith(Aborted, StringComparison.Ordinal) ? text[Aborted.Length..] : text);
        var next = Policy.After(error, node, out var redirect);
        if (next == NextStep.Follow)
        {
            // The node that answers MOVED knows the new map.
            unit.Asked = redirect.Ask ? redirect.Target : null;
            _known = redirect.Ask ? _known : [node, .. _known.Except([node])];
        }
        else if (next != NextStep.Retry)
        {
            unit.Replies = [.. unit.Commands.Select(_ => error)];
        }
    }
}
