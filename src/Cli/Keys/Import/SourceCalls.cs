using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys.Import;

/// <summary>An ordinary connection to a node of the source, for reads. It reconnects. One caller at a time.</summary>
internal sealed class SourceCalls(HostPort node, ClusterClientOptions login, TimeProvider time) : IDisposable
{
    private RespSocket? _socket;

    public static RespCommand Replication { get; } = new("INFO", "replication");

    public HostPort Node => node;

    /// <summary>Why the last call failed.</summary>
    public string Failure { get; private set; } = "";

    /// <summary>The node's own slots in a CLUSTER NODES reply, including any that are migrating.</summary>
    public static string OwnSlots(RespReply nodes) => string.Join(' ', NodeList.Read(nodes.Text ?? "", default)
        .Where(line => line.IsMyself).SelectMany(line => line.Ranges.Select(range => $"{range}").Concat(line.Marks)));

    /// <summary>The failure for a source node's error reply or a failed connection.</summary>
    public static CliFailure Explain(HostPort node, string error)
    {
        bool Starts(string text) => error.StartsWith(text, StringComparison.Ordinal);
        var said = $"the source {node}: {Screen.Safe(error).TrimEnd('.')}.";
        return Starts("NOAUTH") || Starts("WRONGPASS") || Starts("ERR AUTH") || Starts("ERR invalid password")
                ? CliFailure.Usage($"{said} Check the user in the URL, and the password there, in "
                    + $"{SourceLogin.Variable} or in --source-password-file.")
            : Starts("NOPERM")
                ? CliFailure.Failed($"{said} Its user needs +@read +psync +sync +replconf +info +cluster "
                + "+multi +exec +select +command and all keys.")
            : Starts(TlsDialer.Refused) ? CliFailure.Usage($"{said} Check the host name and --source-cacert.")
            : Starts("ERR") || Starts("DENIED") || Starts("MOVED") || Starts("ASK") ? CliFailure.Failed(said)
            : CliFailure.Unreachable($"{said} Check the address, and whether it needs redis:// or rediss://.");
    }

    /// <summary>An authenticated socket, or null and the reason.</summary>
    public static async Task<(RespSocket? Socket, string Failure)> DialAsync(
        HostPort node, ClusterClientOptions login, TimeProvider time, CancellationToken cancellation)
    {
        var socket = new RespSocket(time, login.Dialer) { User = login.User };
        if (await socket.DialAsync(node, Timeouts.Reply / 3, cancellation, login.Password()))
        {
            return (socket, "");
        }

        socket.Dispose();
        cancellation.ThrowIfCancellationRequested();

        // A server without AUTH quotes the arguments of the command that it does not know.
        return (null, socket.Failure.StartsWith("ERR unknown", StringComparison.Ordinal) ? "ERR AUTH is unknown"
            : socket.Failure);
    }

    /// <summary>The reply, which may be an error; null if the node cannot be reached.</summary>
    public async Task<RespReply?> TryCallAsync(RespCommand command, CancellationToken cancellation) =>
        await SendAsync([command], cancellation) ? await ReceiveAsync(cancellation) : null;

    /// <summary>The reply, which may be an error. A node that cannot be reached ends the import.</summary>
    public async Task<RespReply> CallAsync(RespCommand command, CancellationToken cancellation) =>
        await TryCallAsync(command, cancellation) ?? await TryCallAsync(command, cancellation)
            ?? throw new ImportStopped(Explain(node, Failure));

    /// <summary>The source's primaries with their slots; only this node if the source is not a cluster.</summary>
    public async Task<List<(HostPort Node, bool[]? Slots)>> FindPrimariesAsync(CancellationToken cancellation)
    {
        var info = await CallAsync(new("INFO", "cluster"), cancellation);
        var reply = info.Field("cluster_enabled") == "1" ? await CallAsync(new("CLUSTER", "SLOTS"), cancellation)
            : info;
        return reply.IsError ? throw new ImportStopped(Explain(node, reply.Text!))
            : ReferenceEquals(reply, info) ? [(node, null)]
            : SlotMap.Parse(reply, node) is { Nodes.Count: > 0 } map
                ? [.. map.Nodes.Select((primary, index) => (primary, (bool[]?)SlotsOf(map, index)))]
            : throw new ImportStopped($"the source {node} is in a cluster in which no node serves slots.");
    }

    public async Task<bool> SendAsync(IEnumerable<RespCommand> commands, CancellationToken cancellation)
    {
        if (_socket is null)
        {
            (_socket, Failure) = await DialAsync(node, login, time, cancellation);
        }

        using var writer = new RespWriter();
        foreach (var command in commands)
        {
            command.Write(writer);
        }

        return _socket is not null
            && (await _socket.SendAsync(writer.WrittenMemory, Timeouts.Reply, cancellation) || Lose(cancellation));
    }

    /// <summary>The next reply; null if the connection has ended.</summary>
    public async Task<RespReply?> ReceiveAsync(CancellationToken cancellation)
    {
        var reply = _socket is null ? null : await _socket.ReceiveAsync(2 * Timeouts.Reply, cancellation);
        _ = reply is null && Lose(cancellation);
        return reply;
    }

    public void Dispose() => _socket?.Dispose();

    private static bool[] SlotsOf(SlotMap map, int index) =>
        [.. Enumerable.Range(0, HashSlot.Count).Select(slot => map.IndexOf(slot) == index)];

    private bool Lose(CancellationToken cancellation)
    {
        Failure = _socket?.Failure ?? Failure;
        _socket?.Dispose();
        _socket = null;
        cancellation.ThrowIfCancellationRequested();
        return false;
    }
}
