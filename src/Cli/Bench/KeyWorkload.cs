using System.Text;
using Trefoil.Admin.Snapshots;
using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Bench;

/// <summary>GET and SET, sent to each key's primary. The keys expire, in case the run is killed.</summary>
internal sealed class KeyWorkload(BenchPlan plan, ServerAccess access, TimeProvider time) : IWorkload
{
    private const int BytesPerKey = 200;

    private static readonly byte[] Get = [.. "GET"u8], Set = [.. "SET"u8], Unlink = [.. "UNLINK"u8];
    private static readonly byte[] Expires = [.. "EX"u8], OneHour = [.. "3600"u8];

    private readonly string _prefix = $"trefoil-bench:{plan.Id}:";
    private readonly byte[] _value = Encoding.ASCII.GetBytes(new string('x', plan.Size ?? 64));
    private readonly ClusterClient[] _clients = [.. Enumerable.Range(0, plan.Clients)
        .Select(_ => new ClusterClient([access.Node], access.Options with { ConnectTimeout = Timeouts.Reply }, time))];

    private bool _isRouted; // False for a gateway, which shows no slots and routes by itself.
    private bool _hasWritten;

    public int Nodes => Math.Max(1, _clients[0].Map.Nodes.Count);

    public int ItemsOf(bool isRead) => plan.Batch ?? 1;

    public async Task<CliFailure?> PrepareAsync(CancellationToken cancellation)
    {
        _isRouted = await _clients[0].RefreshAsync(cancellation);
        if (await CheckMemoryAsync(cancellation) is { } full)
        {
            return full;
        }

        foreach (var part in plan.Parts().Take(plan.ReadPercent > 0 ? int.MaxValue : 1))
        {
            (var hadWritten, _hasWritten) = (_hasWritten, true);
            var replies = await Task.WhenAll(part.Select(key => SendAsync(0, Set, key, cancellation)));
            _hasWritten = hadWritten || replies.Any(reply => !IsError(reply) || ClientErrors.IsLost(reply));
            if (Array.Find(replies, IsError) is { } error)
            {
                var text = RespReply.Parse(error).Text!.Replace($" {access.Node}: ", " ", StringComparison.Ordinal);
                return NodeCalls.FailureOf(RespReply.Error(text), access.Node, "SET");
            }
        }

        await Task.WhenAll(_clients.Select(async client =>
        {
            _ = _isRouted && await client.RefreshAsync(cancellation);
            await client.ConnectAsync();
        }));
        return null;
    }

    public async Task<string?> RequestAsync(int client, long number, bool isRead, CancellationToken cancellation)
    {
        var sent = new Task<byte[]>[ItemsOf(isRead)];
        for (var i = 0; i < sent.Length; i++)
        {
            sent[i] = SendAsync(client, isRead ? Get : Set, plan.Pick((number * sent.Length) + i), cancellation);
        }

        return Array.Find(await Task.WhenAll(sent), IsError) is { } error ? RespReply.Parse(error).Text : null;
    }

    public async Task<string?> CleanUpAsync(CancellationToken cancellation)
    {
        var stays = $"Keys under {_prefix} could not be deleted. They expire within an hour.";
        try
        {
            // A cancelled SET may still be in flight, so each client's connections are drained first.
            await Task.WhenAll(_clients.SelectMany(client => client.Map.Nodes.Append(access.Node).Select(client.OpenTo))
                .OfType<RespConnection>()
                .Select(connection => connection.SendAsync(new RespCommand("PING"), cancellation)));
            foreach (var part in _hasWritten ? plan.Parts() : [])
            {
                if ((await Task.WhenAll(part.Select(key => SendAsync(0, Unlink, key, cancellation)))).Any(IsError))
                {
                    return stays;
                }
            }

            return null;
        }
        catch (OperationCanceledException)
        {
            return stays;
        }
    }

    public async ValueTask DisposeAsync() => await Task.WhenAll(_clients.Select(client => client.DisposeAsync().AsTask()));

    private static bool IsError(byte[] reply) => reply[0] == (byte)'-';

    private Task<byte[]> SendAsync(int client, byte[] verb, int number, CancellationToken cancellation)
    {
        var key = Encoding.ASCII.GetBytes($"{_prefix}{number}");
        var command = verb == Set ? new RespCommand(verb, key, _value, Expires, OneHour) : new RespCommand(verb, key);
        return _isRouted
            ? _clients[client].ForwardAsync(HashSlot.Of(key), command, cancellation)
            : _clients[client].ForwardToAsync(access.Node, command, cancellation);
    }

    /// <summary>At maxmemory, the run's keys would evict users' keys or make their writes fail.</summary>
    private async Task<CliFailure?> CheckMemoryAsync(CancellationToken cancellation)
    {
        var needed = (long)plan.Keyspace * (_value.Length + BytesPerKey);
        foreach (var node in _clients[0].Map.Nodes)
        {
            var info = InfoFields.Read((await _clients[0].SendToAsync(node, new("INFO", "memory"), cancellation)).Text);
            if (info.Number("maxmemory") is > 0 and var limit && info.Number("used_memory") + needed > limit)
            {
                return CliFailure.Failed($"{node} has no room below its maxmemory for {Say.Bytes(needed)}, so other keys "
                    + "could be evicted. Lower --keyspace or --size.");
            }
        }

        return null;
    }
}
