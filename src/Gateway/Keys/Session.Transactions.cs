using Trefoil.KeyValue.Commands;

namespace Trefoil.Gateway.Keys;

/// <summary>MULTI, EXEC, DISCARD, WATCH, UNWATCH: queued here, run on one node as one packet.</summary>
internal sealed partial class Session
{
    private static readonly byte[] EmptyArray = "*0\r\n"u8.ToArray();

    private byte[] NoArray => _own.Protocol == 3 ? "_\r\n"u8.ToArray() : "*-1\r\n"u8.ToArray();

    private Step Transact(CommandSpec spec, CommandArguments words)
    {
        switch (spec.Name)
        {
            case "multi" or "watch" when _transaction.IsOpen:
                return Refuse(spec, $"ERR Command '{spec.Name}' not allowed inside a transaction");
            case "multi":
                _transaction.Begin();
                return Ok();
            case "exec" or "discard" when !_transaction.IsOpen:
                return Error($"ERR {spec.Name.ToUpperInvariant()} without MULTI");
            case "exec":
                return Alone(Copy(words), (_, cancellation) => ExecuteAsync(cancellation));
            case "watch":
                return !TryFindSlot(spec, words, out var slot) || (_transaction.IsWatching && slot != _transaction.Slot)
                    ? Error(CrossSlot(spec))
                    : Alone(Copy(words), (command, cancellation) => _transaction.WatchAsync(_routes.Cluster, slot, command, cancellation));
            case "unwatch" when _transaction.IsOpen:
                return Queued(words); // It comes after EXEC has looked at what is watched, so it changes nothing; as in Redis.
            default:
                return Alone(Copy(words), async (_, _) =>
                {
                    _transaction.End();
                    await _transaction.UnwatchAsync(_routes.Cluster);
                    return "+OK\r\n"u8.ToArray();
                });
        }
    }

    /// <summary>As on a node, a refused command voids the transaction, and a refused EXEC discards it.</summary>
    private Step Refuse(CommandSpec? spec, string error)
    {
        if (spec?.Name == "exec")
        {
            _transaction.Dispose();
            return Error($"EXECABORT Transaction discarded because of: {error}");
        }

        _transaction.IsVoid = _transaction.IsOpen;
        return Error(error);
    }

    /// <summary>A command between MULTI and EXEC.</summary>
    private Step Enqueue(CommandSpec? spec, RoutingPolicy policy, CommandArguments words)
    {
        if (spec is null)
        {
            _transaction.IsVoid = true;
            return Forward(HomeSlot, isRead: false, words); // No node has it, and a node says so best.
        }

        if (policy is RoutingPolicy.ByKey or RoutingPolicy.ByEachKey or RoutingPolicy.Waiting or RoutingPolicy.Script)
        {
            if (TryFindSlot(spec, words, out var slot) && (_keys.Count == 0 || _transaction.Covers(slot)))
            {
                return Queued(words);
            }

            _transaction.IsVoid = true;
            return Error(CrossSlot(spec));
        }

        if (policy == RoutingPolicy.Anywhere || spec.Name is "ping" or "echo")
        {
            return Queued(words);
        }

        _transaction.IsVoid = true;
        return Error($"ERR '{spec.Name.Replace('|', ' ')}' cannot be part of a transaction that goes through a gateway");
    }

    private Step Queued(CommandArguments words)
    {
        _transaction.Commands.Add(Copy(words));
        _own.Simple("QUEUED"u8);
        return Respond();
    }

    private async Task<byte[]> ExecuteAsync(CancellationToken cancellation)
    {
        try
        {
            if (_transaction.IsVoid)
            {
                await _transaction.UnwatchAsync(_routes.Cluster);
                return "-EXECABORT Transaction discarded because of previous errors.\r\n"u8.ToArray();
            }

            return _transaction.Commands.Count == 0 && !_transaction.IsWatching
                ? EmptyArray
                : await _transaction.RunAsync(_routes.Cluster, HomeSlot, [.. _transaction.Commands], cancellation) ?? NoArray;
        }
        finally
        {
            _transaction.End();
        }
    }
}
