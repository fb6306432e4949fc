using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>Forwarding with raw replies: routing, redirects and retries.</summary>
public sealed partial class ClusterClient
{
    private static readonly RespCommand Asking = new("ASKING");
    private static readonly RespCommand Multi = new("MULTI");
    private static readonly RespCommand Exec = new("EXEC");

    /// <summary>One exchange with the serving node. <c>asking</c> is true after an ASK redirect.</summary>
    private delegate Task<byte[]> Errand(RespConnection connection, bool asking);

    /// <summary>As <see cref="SendAsync(int, RespCommand, CancellationToken)"/>, with the reply as RESP.</summary>
    public Task<byte[]> ForwardAsync(int slot, RespCommand command, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(command);
        return PersistAsync(
            () => TryOnceAsync(slot, Say(command, cancellation), alone: false, cancellation, command.IsScript),
            reply => command.IsScript ? ScriptRefusals.SaysNotRun(reply) : MayRetry(reply, command.IsRepeatable),
            cancellation);
    }

    /// <summary>As <see cref="ForwardAsync"/>, for blocking commands. Uses a dedicated connection, which is closed on
    /// cancellation.</summary>
    public Task<byte[]> ForwardAloneAsync(int slot, RespCommand command, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(command);
        return PersistAsync(() => TryOnceAsync(slot, Say(command, cancellation), alone: true, cancellation), command.IsRepeatable, cancellation);
    }

    /// <summary>Runs commands of one slot as a transaction and returns EXEC's reply. They are written together, so no
    /// dedicated connection is needed.</summary>
    public Task<byte[]> TransactAsync(int slot, IReadOnlyList<RespCommand> commands, CancellationToken cancellation)
    {
        return PersistAsync(() => TryOnceAsync(slot, RunAsync, alone: false, cancellation), repeatable: false, cancellation);

        // ASKING holds for one command only, so a transaction waits until its slot has moved.
        Task<byte[]> RunAsync(RespConnection connection, bool asking) => asking
            ? Task.FromResult(ClientErrors.Error($"TRYAGAIN slot {slot} is on its way to {connection.Address}"))
            : TransactOnAsync(connection, commands, cancellation);
    }

    /// <summary>As <see cref="TransactAsync"/>, on a connection that has sent WATCH. If a redirect or retryable error
    /// aborts the transaction, returns that error instead of EXEC's reply: nothing ran.</summary>
    public static async Task<byte[]> TransactOnAsync(RespConnection connection, IReadOnlyList<RespCommand> commands, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(connection);
        var replies = await connection.ExchangeAsync([Multi, .. commands, Exec], cancellation);
        return replies[^1].AsSpan().StartsWith("-EXECABORT"u8)
            ? Array.Find(replies, reply => ClientErrors.IsRedirect(reply) || ClientErrors.SaysNotRun(reply)) ?? replies[^1]
            : replies[^1];
    }

    /// <summary>As <see cref="SendToAsync"/>, with the reply as RESP.</summary>
    public Task<byte[]> ForwardToAsync(HostPort node, RespCommand command, CancellationToken cancellation) =>
        VisitAsync(node, Say(command, cancellation), asking: false, alone: false);

    /// <summary>Rents an exclusive connection to the slot's owner, or returns null and an error reply. Dispose it or
    /// return it with <see cref="ReturnAsync"/>.</summary>
    internal async Task<(RespConnection? Connection, byte[] Error)> RentAsync(int slot, CancellationToken cancellation)
    {
        RespConnection? rented = null;
        var error = await PersistAsync(
            async () =>
            {
                if (await OwnerOfAsync(slot, cancellation) is not { } node)
                {
                    return ClientErrors.NoOwner(slot);
                }

                (rented, var failure) = await _pool.RentAsync(node);
                if (rented is null)
                {
                    return ClientErrors.Unreachable(node, failure!);
                }

                _pool.Watch(rented);
                return [];
            },
            repeatable: true,
            cancellation);
        return (rented, error);
    }

    /// <summary>Returns a rented connection. It must have no WATCH, MULTI or pending reply.</summary>
    public ValueTask ReturnAsync(RespConnection connection) => _pool.ReturnAsync(connection);

    private static Errand Say(RespCommand command, CancellationToken cancellation) => async (connection, asking) =>
        (await connection.ExchangeAsync(asking ? [Asking, command] : [command], cancellation))[^1]; // with nothing between them: ASKING counts for the next command

    private bool MayRetry(byte[] reply, bool repeatable) => reply is [(byte)'-', ..]
        && _policy.After(RespReply.Parse(reply), default, out _) is var next
        && (next == NextStep.Retry || (repeatable && next == NextStep.Unknown));

    private Task<byte[]> PersistAsync(Func<Task<byte[]>> attempt, bool repeatable, CancellationToken cancellation) =>
        PersistAsync(attempt, reply => MayRetry(reply, repeatable), cancellation);

    /// <summary>Retries until the reply is not retryable or the deadline has passed.</summary>
    private async Task<byte[]> PersistAsync(
        Func<Task<byte[]>> attempt, Func<byte[], bool> mayRetry, CancellationToken cancellation)
    {
        var start = time.GetTimestamp();
        for (var attempts = 1; ; attempts++)
        {
            var reply = await attempt();
            if (!mayRetry(reply) || _policy.Retries.After(attempts, time.GetElapsedTime(start)) is not { } pause)
            {
                return reply;
            }

            await Task.Delay(pause, time, cancellation);
            await RefreshAsync(cancellation);
        }
    }

    private async Task<byte[]> TryOnceAsync(
        int slot, Errand errand, bool alone, CancellationToken cancellation, bool isScript = false)
    {
        if (await OwnerOfAsync(slot, cancellation) is not { } node)
        {
            return ClientErrors.NoOwner(slot);
        }

        var reply = await VisitAsync(node, errand, asking: false, alone);
        for (var hop = 0;
            hop < options.MostRedirects && await (isScript
                ? VerifiedRedirectOfAsync(reply, slot, node, cancellation)
                : RedirectOfAsync(reply, node, cancellation)) is { } redirect;
            hop++)
        {
            Interlocked.Increment(ref (Guide ?? this)._redirects);
            node = redirect.Target;
            if (!redirect.Ask)
            {
                Correct(redirect.Slot, node);
            }

            reply = await VisitAsync(node, errand, redirect.Ask, alone);
        }

        return reply;
    }

    private async Task<HostPort?> OwnerOfAsync(int slot, CancellationToken cancellation)
    {
        if (_map.OwnerOf(slot) is null)
        {
            await RefreshAsync(cancellation);
        }

        return _map.OwnerOf(slot);
    }

    private async Task<byte[]> VisitAsync(HostPort node, Errand errand, bool asking, bool alone)
    {
        var (connection, failure) = alone ? await _pool.RentAsync(node) : await _pool.ShareAsync(node);
        if (connection is null)
        {
            return ClientErrors.Unreachable(node, failure!);
        }

        if (!alone)
        {
            return await errand(connection, asking);
        }

        try
        {
            var reply = await errand(connection, asking);
            await _pool.ReturnAsync(connection);
            return reply;
        }
        catch (OperationCanceledException)
        {
            // The caller has cancelled, so the node must not pop an element that no client would receive.
            await connection.DisposeAsync();
            throw;
        }
    }
}
