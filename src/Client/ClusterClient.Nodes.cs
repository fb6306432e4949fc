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

    /// <summary>Scans keys from the slot of a cursor on, and returns with the reply what the scanned node says it owned then; null if it could not be asked.</summary>
    public async Task<(byte[] Reply, SlotMap? Map)> ScanAsync(int slot, RespCommand scan, CancellationToken cancellation)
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
    public async Task<(RespConnection? Connection, byte[] Error)> OpenAsync(int slot, IReplyReceiver unasked, CancellationToken cancellation)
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
}
