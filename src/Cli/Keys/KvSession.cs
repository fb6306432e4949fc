using Trefoil.Cli.Connections;
using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Keys;

/// <summary>Runs a user's commands on the node that serves them, and prints the replies.</summary>
/// <remarks>A command is resent only after a reply that shows it did not run.</remarks>
internal sealed class KvSession(RoamingConnection link, ReplyPrinter printer, TimeProvider time)
{
    private static readonly RedirectPolicy Policy =
        new(RetrySchedule.Every(TimeSpan.FromMilliseconds(200)) with { Immediate = 3, Deadline = Timeouts.Reply })
        {
            WaitsOut = RedirectPolicy.NodeNotReady,
        };

    private static readonly RespCommand Asking = new("ASKING");

    private readonly Transaction _transaction = new();

    public bool IsInTransaction => _transaction.IsOpen;

    /// <returns>The text of an error reply (already printed), or the reason that no reply arrived.</returns>
    public async Task<(string? Error, CliFailure? Failure)> RunAsync(RespCommand command, CancellationToken cancellation)
    {
        var isStreaming = false;
        try
        {
            var (reply, failure) = await AnswerAsync(command, cancellation);
            if (reply is null)
            {
                return (null, failure);
            }

            var isQueued = _transaction.IsOpen;
            if (_transaction.SelectRunBy(command, reply) is { } select)
            {
                await link.RememberAsync(select, cancellation);
            }

            _transaction.Saw(command, reply);
            printer.Print(command, reply);
            if (reply.IsError || isQueued)
            {
                return (reply.IsError ? reply.Text : ErrorWithin(command, reply), null);
            }

            await link.RememberAsync(command, cancellation);
            isStreaming = command.Word(0) is "subscribe" or "psubscribe" or "ssubscribe" or "monitor";
            return (null, await PrintMoreAsync(command, isStreaming, cancellation));
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            await link.CloseAsync(); // Nothing else makes the node stop waiting or streaming.
            if (command.Word(0) == "exec")
            {
                _transaction.End();
            }

            return (null, isStreaming ? null : CliFailure.Failed("interrupted. The command may have run."));
        }
    }

    private static string? ErrorWithin(RespCommand command, RespReply reply) =>
        command.Word(0) != "exec" ? null
        : reply is { Items: null, Bytes: null } ? "a watched key has changed, so the transaction did not run"
        : reply.Items?.FirstOrDefault(item => item.IsError)?.Text;

    private static bool IsAboutSubscriptions(RespCommand command) =>
        command.Word(0).EndsWith("subscribe", StringComparison.Ordinal);

    private async Task<(RespReply?, CliFailure?)> AnswerAsync(RespCommand command, CancellationToken cancellation)
    {
        if (command.Word(0) is "sync" or "psync" || (command.Word(0), command.Word(1)) is ("client", "reply"))
        {
            return (RespReply.Error("ERR trefoil kv does not support this command, which stops normal replies"), null);
        }

        var (start, last, isRouted) = (time.GetTimestamp(), (CliFailure?)null, false);
        for (var attempt = 1; ; attempt++)
        {
            var isOpen = link.IsOpen; // Read once: reconnecting unnoticed would run a queued command outside MULTI.
            if (!isOpen)
            {
                _transaction.Disconnected(isRedirect: false);
            }

            if (_transaction is { IsOpen: true, Doom: { } doom })
            {
                return (await RefuseAsync(command, doom), null);
            }

            if (!isOpen && await ReconnectAsync(command, isRouted, cancellation) is { } failure)
            {
                return (null, failure);
            }

            if (await ExchangeAsync(command, cancellation) is not { } reply)
            {
                return (null, await LostAsync(command));
            }

            var next = Policy.After(reply, link.Node, out var redirect);
            if (next == NextStep.Follow)
            {
                // After a failure the next attempt asks another node, which names the new owner after a failover.
                (last, isRouted) = (await FollowAsync(redirect, cancellation), true);
                if (last is { ExitCode: not ExitCodes.Unreachable })
                {
                    return (null, last);
                }
            }
            else if (next != NextStep.Retry || _transaction.IsOpen
                || reply.Text!.Contains("not served", StringComparison.Ordinal))
            {
                return (reply, null);
            }

            if (Policy.Retries.After(attempt, time.GetElapsedTime(start)) is not { } pause)
            {
                return next == NextStep.Retry ? (reply, null)
                    : (null, CliFailure.Unreachable(
                        $"{last?.Message ?? "no node serves the key."} The command did not run."));
            }

            await Task.Delay(pause, time, cancellation);
        }
    }

    private async Task<RespReply?> ExchangeAsync(RespCommand command, CancellationToken cancellation)
    {
        link.Send(command);
        RespReply? reply;
        while ((reply = await link.NextAsync(cancellation)) is { IsPush: true } && !IsAboutSubscriptions(command))
        {
            printer.Print(command, reply);
        }

        return reply;
    }

    /// <summary>Prints the further replies: a stream, or one for each channel that UNSUBSCRIBE names.</summary>
    private async Task<CliFailure?> PrintMoreAsync(RespCommand command, bool isStream, CancellationToken cancellation)
    {
        if (isStream)
        {
            printer.Hint("Reading messages. Ctrl-C stops.");
        }

        for (var left = IsAboutSubscriptions(command) ? command.Arguments.Count - 2 : 0; isStream || left > 0; left--)
        {
            if (await link.NextAsync(cancellation) is not { } message)
            {
                return CliFailure.Unreachable($"the connection to {link.Node} was lost.");
            }

            printer.Print(command, message);
        }

        return null;
    }

    private async Task<CliFailure?> FollowAsync(Redirect redirect, CancellationToken cancellation)
    {
        _transaction.Disconnected(isRedirect: true);
        if (await link.ConnectAsync(redirect.Target, cancellation) is { } failure)
        {
            return failure;
        }

        printer.Hint($"-> slot {redirect.Slot} is {(redirect.Ask ? "moving to" : "on")} {redirect.Target}");
        IEnumerable<RespCommand> again = _transaction.Doom is null ? _transaction.Queued : [];
        foreach (var command in redirect.Ask ? again.Prepend(Asking) : again)
        {
            if (await link.AskAsync(command, cancellation) is { IsError: true } refusal && _transaction.IsOpen)
            {
                _transaction.Doom ??= Redirect.Parse(refusal, link.Node) is null ? refusal.Text
                    : "its keys are on different nodes; give them one hash tag";
            }
        }

        return null;
    }

    /// <summary>Commands such as FLUSHALL or SHUTDOWN go only to the node shown in the prompt.</summary>
    private async Task<CliFailure?> ReconnectAsync(RespCommand command, bool isRouted, CancellationToken cancellation)
    {
        var before = link.Node;
        if (await link.ReconnectAsync(cancellation) is { } failure)
        {
            return failure with { Message = $"{failure.Message} The command did not run." };
        }

        if (link.Node == before)
        {
            return null;
        }

        var change = $"{before} cannot be reached; now connected to {link.Node}.";
        if (isRouted
            || command.Word(0) is "ping" or "multi" or "auth" or "hello" or "publish" or "subscribe" or "psubscribe"
            || await HasKeysAsync(command, cancellation))
        {
            printer.Note(change);
            return null;
        }

        return CliFailure.Unreachable($"{change} The command is about one node, so it was not sent.");
    }

    private async Task<bool> HasKeysAsync(RespCommand command, CancellationToken cancellation) =>
        await link.AskAsync(new("COMMAND", "INFO", command.Word(0)), cancellation)
            is { Items: [{ Items: [_, _, { Items: { } flags }, var firstKey, ..] }] }
        && (firstKey.Integer > 0 || flags.Any(flag => flag.Text == "movablekeys"));

    private async Task<CliFailure?> LostAsync(RespCommand command)
    {
        await link.CloseAsync();
        if (command.Word(0) == "exec")
        {
            _transaction.End();
        }

        return command.Word(0) == "shutdown" && !_transaction.IsOpen ? null : CliFailure.Unreachable(
            $"the connection to {link.Node} was lost before the reply. The command may have run, and was not repeated.");
    }

    /// <summary>The transaction is lost, so its remaining commands are not sent: they would run at once.</summary>
    private async Task<RespReply> RefuseAsync(RespCommand command, string doom)
    {
        await link.CloseAsync();
        return command.Word(0) switch
        {
            "exec" => RespReply.Error($"EXECABORT Transaction discarded: {doom}"),
            "discard" => RespReply.Parse("+OK\r\n"u8),
            _ => RespReply.Error($"ERR The transaction cannot run: {doom}. DISCARD ends it"),
        };
    }
}
