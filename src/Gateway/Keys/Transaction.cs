using Trefoil.Client;

namespace Trefoil.Gateway.Keys;

/// <summary>What MULTI has queued, and the connection on which WATCH was said: the one thing of a client's that a node has to remember.</summary>
internal sealed class Transaction : IDisposable
{
    public const int NoSlot = -1;

    private RespConnection? _watching;
    private int _watchedSlot = NoSlot;

    /// <summary>MULTI was said, EXEC was not.</summary>
    public bool IsOpen { get; private set; }

    /// <summary>A command was refused when it was queued: EXEC runs nothing.</summary>
    public bool IsVoid { get; set; }

    /// <summary>Of all keys so far, those of WATCH included.</summary>
    public int Slot { get; private set; } = NoSlot;

    public List<RespCommand> Commands { get; } = [];

    public bool IsWatching => _watching is not null;

    public void Begin()
    {
        End();
        IsOpen = true;
    }

    public void End()
    {
        Commands.Clear();
        (IsOpen, IsVoid, Slot) = (false, false, _watchedSlot);
    }

    /// <summary>False if other keys lie in another slot.</summary>
    public bool Covers(int slot)
    {
        if (Slot != NoSlot && slot != Slot)
        {
            return false;
        }

        Slot = slot;
        return true;
    }

    /// <summary>Says WATCH to the owner of the slot, on a connection that is then this client's until EXEC, DISCARD or UNWATCH.</summary>
    public async Task<byte[]> WatchAsync(ClusterClient cluster, int slot, RespCommand command, CancellationToken cancellation)
    {
        const int MostRedirects = 8;
        for (var hop = 0; ; hop++)
        {
            var (connection, error) = _watching is { } known ? (known, []) : await cluster.RentAsync(slot, cancellation);
            if (connection is null)
            {
                return error;
            }

            (_watching, _watchedSlot) = (connection, slot);
            var reply = (await connection.ExchangeAsync([command], cancellation))[0];
            if (reply[0] == (byte)'+')
            {
                Slot = slot;
                return reply;
            }

            await UnwatchAsync(cluster);
            if (hop == MostRedirects
                || await cluster.RedirectOfAsync(reply, connection.Address, cancellation) is not { Ask: false } moved)
            {
                return reply;
            }

            cluster.Correct(moved.Slot, moved.Target);
        }
    }

    /// <summary>Runs what was queued; null if a watched key was changed, or its slot moved, which may have hidden a change.</summary>
    public async Task<byte[]?> RunAsync(ClusterClient cluster, int home, IReadOnlyList<RespCommand> commands, CancellationToken cancellation)
    {
        if (_watching is not { } connection)
        {
            return await cluster.TransactAsync(Slot == NoSlot ? home : Slot, commands, cancellation);
        }

        var reply = await ClusterClient.TransactOnAsync(connection, commands, cancellation);
        (_watching, _watchedSlot) = (null, NoSlot);
        await cluster.ReturnAsync(connection);
        return ClientErrors.IsRedirect(reply) || ClientErrors.SaysNotRun(reply) ? null : reply;
    }

    /// <summary>Gives the connection back as it was before WATCH.</summary>
    public async Task UnwatchAsync(ClusterClient cluster)
    {
        if (_watching is { } connection)
        {
            (_watching, _watchedSlot) = (null, NoSlot);
            if ((await connection.SendAsync("UNWATCH")).IsError)
            {
                await connection.DisposeAsync(); // It still watches.
            }

            await cluster.ReturnAsync(connection);
        }

        Slot = _watchedSlot;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        End();
        _ = _watching?.DisposeAsync().AsTask();
        (_watching, _watchedSlot, Slot) = (null, NoSlot, NoSlot);
    }
}
