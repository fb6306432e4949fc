using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>Commands whose replies are passed on as they came: finding the node, following redirects, trying again.</summary>
public sealed partial class ClusterClient
{
    private static readonly RespCommand Asking = new("ASKING");
    private static readonly RespCommand Multi = new("MULTI");
    private static readonly RespCommand Exec = new("EXEC");

    /// <summary>What is said on a connection to the node in charge; <c>asking</c>: it is in charge for this once.</summary>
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

    /// <summary>As <see cref="ForwardAsync"/> on a connection of its own, which is closed when the wait is given up: for commands that wait.</summary>
    public Task<byte[]> ForwardAloneAsync(int slot, RespCommand command, CancellationToken cancellation)
    {
        ArgumentNullException.ThrowIfNull(command);
        return PersistAsync(() => TryOnceAsync(slot, Say(command, cancellation), alone: true, cancellation), command.IsRepeatable, cancellation);
    }

    /// <summary>Runs commands of one slot as a transaction and returns EXEC's reply. Nothing else comes between them, so no connection is set apart.</summary>
    public Task<byte[]> TransactAsync(int slot, IReadOnlyList<RespCommand> commands, CancellationToken cancellation)
    {
        return PersistAsync(() => TryOnceAsync(slot, RunAsync, alone: false, cancellation), repeatable: false, cancellation);

        // ASKING holds for one command only, so a transaction waits until its slot has moved.
        Task<byte[]> RunAsync(RespConnection connection, bool asking) => asking
            ? Task.FromResult(ClientErrors.Error($"TRYAGAIN slot {slot} is on its way to {connection.Address}"))
            : TransactOnAsync(connection, commands, cancellation);
    }

    /// <summary>As <see cref="TransactAsync"/> on a connection that has said WATCH. A refusal of the cluster's is returned in place of EXEC's reply: nothing ran.</summary>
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

    /// <summary>A connection to the slot's owner that nobody else uses; null and an error reply if there is none. Give it back with <see cref="ReturnAsync"/> or dispose it.</summary>
    public async Task<(RespConnection? Connection, byte[] Error)> RentAsync(int slot, CancellationToken cancellation)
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

    /// <summary>Takes back what <see cref="RentAsync"/> gave, as new: no WATCH, no MULTI, no reply on its way.</summary>
    public ValueTask ReturnAsync(RespConnection connection) => _pool.ReturnAsync(connection);

    private static Errand Say(RespCommand command, CancellationToken cancellation) => async (connection, asking) =>
        (await connection.ExchangeAsync(asking ? [Asking, command] : [command], cancellation))[^1]; // with nothing between them: ASKING counts for the next command

    private bool MayRetry(byte[] reply, bool repeatable) => reply is [(byte)'-', ..]
        && _policy.After(RespReply.Parse(reply), default, out _) is var next
        && (next == NextStep.Retry || (repeatable && next == NextStep.Unknown));

    private Task<byte[]> PersistAsync(Func<Task<byte[]>> attempt, bool repeatable, CancellationToken cancellation) =>
        PersistAsync(attempt, reply => MayRetry(reply, repeatable), cancellation);

    /// <summary>Tries until something other than "not now" is said, or the deadline has passed.</summary>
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
            // Whoever waited has gone: the node must not give away an element that nobody will get.
            await connection.DisposeAsync();
            throw;
        }
    }
}
