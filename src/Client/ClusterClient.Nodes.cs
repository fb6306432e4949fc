using Trefoil.Primitives;

namespace Trefoil.Client;

/// <summary>For whoever asks nodes and not keys.</summary>
public sealed partial class ClusterClient
{
    /// <summary>Opens the shared connection to every node of the map, so that the first command to each need not wait for it; how many are open.</summary>
    public async Task<int> ConnectAsync()
    {
        var connections = await Task.WhenAll(_map.Nodes.Select(_pool.ShareAsync));
        return connections.Count(opened => opened.Connection is not null);
    }

    /// <summary>The reply of every node that serves slots. If one is lost or not ready all are asked again, as <see cref="SendAsync(int, RespCommand, CancellationToken)"/> does.</summary>
    public async Task<byte[][]> ForwardToAllAsync(RespCommand command, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(command);
        byte[][] replies = [];
        await PersistAsync(
            async () =>
            {
                // A map that redirects have corrected may still name nodes that serve nothing any more.
                replies = await RefreshAsync(cancellation)
                    ? await Task.WhenAll(_map.Nodes.Select(node => ForwardToAsync(node, command, cancellation)))
                    : [ClientErrors.NoOwner(0)];
                return Array.Find(replies, reply => reply[0] == (byte)'-') ?? [];
            },
            command.IsRepeatable,
            cancellation);
        return replies;
    }

    /// <summary>As <see cref="ForwardToAllAsync"/>, but a node that has run the command is not asked again.</summary>
    internal async Task<byte[][]> ForwardOnceToAllAsync(RespCommand command, CancellationToken cancellation)
    {
        Dictionary<HostPort, byte[]> answered = [];
        var refusal = await PersistAsync(
            async () =>
            {
                if (!await RefreshAsync(cancellation))
                {
                    return ClientErrors.NoOwner(0);
                }

                var nodes = _map.Nodes.Except(answered.Keys).ToList();
                var replies = await Task.WhenAll(nodes.Select(node => ForwardToAsync(node, command, cancellation)));
                foreach (var (node, reply) in nodes.Zip(replies).Where(pair => !MayRetry(pair.Second, command.IsRepeatable)))
                {
                    answered[node] = reply;
                }

                return Array.Find(replies, reply => MayRetry(reply, command.IsRepeatable)) ?? [];
            },
            command.IsRepeatable,
            cancellation);
        return refusal.Length > 0 ? [refusal] : [.. answered.Values];
    }

    /// <summary>As <see cref="ForwardToAsync"/>, but not behind a script that holds up the shared connection.</summary>
    internal Task<byte[]> ForwardAloneToAsync(HostPort node, RespCommand command, CancellationToken cancellation) =>
        VisitAsync(
            node,
            (connection, asking) =>
            {
                _pool.Watch(connection);
                return Say(command, cancellation)(connection, asking);
            },
            asking: false,
            alone: true);

    /// <summary>Scans keys from the slot of a cursor on, and returns with the reply what the scanned node says it owned then; null if it could not be asked.</summary>
    internal async Task<(byte[] Reply, SlotMap? Map)> ScanAsync(int slot, RespCommand scan, CancellationToken cancellation)
    {
        SlotMap? map = null;
        var reply = await PersistAsync(
            async () =>
            {
                if (await OwnerOfAsync(slot, cancellation) is not { } owner)
                {
                    return ClientErrors.NoOwner(slot);
                }

                var (connection, failure) = await _pool.ShareAsync(owner);
                if (connection is null)
                {
                    return ClientErrors.Unreachable(owner, failure!);
                }

                // The map comes last: what the node still owns after the scan it owned during it.
                var reader = MapReader;
                var replies = await connection.ExchangeAsync(reader == this ? [scan, ClusterSlots] : [scan], cancellation);
                var slots = reader == this ? replies[1] : await reader.ForwardToAsync(owner, ClusterSlots, cancellation);
                map = SlotMap.Parse(Wire.Resp.RespReply.Parse(slots), owner, options.IsDirect);
                return map?.OwnerOf(slot) == owner ? replies[0] : ClientErrors.Error($"TRYAGAIN {owner} does not own slot {slot} any more");
            },
            repeatable: true,
            cancellation);
        return (reply, map);
    }

    /// <summary>A connection of its own to the slot's owner, on which <paramref name="unasked"/> gets all that answers no command.</summary>
    internal async Task<(RespConnection? Connection, byte[] Error)> OpenAsync(int slot, IReplyReceiver unasked, CancellationToken cancellation)
    {
        RespConnection? opened = null;
        var error = await PersistAsync(
            async () =>
            {
                if (await OwnerOfAsync(slot, cancellation) is not { } node)
                {
                    return ClientErrors.NoOwner(slot);
                }

                (opened, var failure) = await _pool.OpenAsync(node, unasked);
                return opened is null ? ClientErrors.Unreachable(node, failure!) : [];
            },
            repeatable: true,
            cancellation);
        return (opened, error);
    }

    /// <summary>The same to a named node, tried once; null if it cannot be reached.</summary>
    internal async Task<RespConnection?> OpenAsync(HostPort node, IReplyReceiver unasked) =>
        (await _pool.OpenAsync(node, unasked)).Connection;
}
