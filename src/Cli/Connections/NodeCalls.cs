using Trefoil.Cli.Output;
using Trefoil.Client;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Wire.Resp;

namespace Trefoil.Cli.Connections;

/// <summary>Keeps one connection per node. Network failures become error replies, never exceptions.</summary>
internal sealed class NodeCalls(TimeProvider time, ServerAccess access) : IAsyncDisposable
{
    /// <summary>A change waits for a majority, perhaps through an election, before it is answered.</summary>
    private static readonly TimeSpan ToChange = 2 * Timeouts.Reply;

    private static readonly RetrySchedule Insists = RetrySchedule.Times(3);

    /// <summary>In hurried mode: the time budget for all queries, and the minimum timeout for a late one.</summary>
    private static readonly TimeSpan HurriedTotal = TimeSpan.FromSeconds(3), HurriedLeast = TimeSpan.FromSeconds(1);

    /// <summary>The error code for a command that was never sent.</summary>
    public const string UnreachableCode = "UNREACHABLE";

    private const string LostCode = "CONNECTIONLOST";
    private readonly ConnectionPool _connections =
        new(access.Options with { ConnectTimeout = Timeouts.Reply, IsLocal = true }, time);

    private long? _hurriedAt;

    public TimeProvider Time => time;

    /// <summary>The timeout for a query that is sent now.</summary>
    public TimeSpan LookPatience => _hurriedAt is not { } began ? Timeouts.Reply
        : HurriedTotal - time.GetElapsedTime(began) is var left && left > HurriedLeast ? left
        : HurriedLeast;

    /// <summary>Shortens timeouts for read-only verbs, which report a hung node instead of waiting for it.</summary>
    public void Hurry() => _hurriedAt = time.GetTimestamp();

    /// <summary>Sends a change; an error reply if it was refused or not answered in time.</summary>
    public Task<RespReply> ChangeAsync(HostPort node, CancellationToken cancellation, params string[] command) =>
        SendAsync(node, ToChange, command, cancellation);

    /// <summary>Sends an idempotent change, and retries if the node timed out committing it.</summary>
    public async Task<RespReply> InsistAsync(HostPort node, string[] command, CancellationToken cancellation)
    {
        var reply = await ChangeAsync(node, cancellation, command);
        for (var attempt = 1; Insists.MayRetry(attempt) && reply.IsError && TimedOut(reply.Text!); attempt++)
        {
            reply = await ChangeAsync(node, cancellation, command);
            if (command is [_, "ADDSLOTSRANGE", var first, _] && reply.Text == $"ERR Slot {first} is already busy")
            {
                return RespReply.Parse([.. "+OK\r\n"u8]); // The earlier attempt took effect after all.
            }
        }

        return reply;

        static bool TimedOut(string error) =>
            error == Refusals.OutcomeUnknown || error.Contains("with this node in time", StringComparison.Ordinal);
    }

    public Task<RespReply> LookAsync(HostPort node, CancellationToken cancellation, params string[] command) =>
        LookAsync(node, LookPatience, command, cancellation);

    /// <summary>Sends a read-only query, so a lost reply only means that the node is unreachable.</summary>
    public async Task<RespReply> LookAsync(
        HostPort node, TimeSpan patience, string[] command, CancellationToken cancellation)
    {
        var reply = await SendAsync(node, patience, command, cancellation);
        return reply.IsError && reply.Text!.StartsWith(LostCode, StringComparison.Ordinal)
            ? RespReply.Error(UnreachableCode + reply.Text[LostCode.Length..])
            : reply;
    }

    /// <summary>Converts an error reply to a CLI failure; null for any other reply.</summary>
    public static CliFailure? FailureOf(RespReply reply, HostPort node, params IEnumerable<string> command)
    {
        if (!reply.IsError)
        {
            return null;
        }

        var text = reply.Text ?? "";
        var why = text[(text.IndexOf(' ', StringComparison.Ordinal) + 1)..];
        return ServerAccess.Explain(node, text.StartsWith(UnreachableCode, StringComparison.Ordinal) ? why : text) is { } denied ? denied
            : text.StartsWith(UnreachableCode, StringComparison.Ordinal) ? CliFailure.Unreachable($"{node} cannot be reached: {why}.")
            : text.StartsWith(LostCode, StringComparison.Ordinal)
                ? CliFailure.Unreachable($"{node} did not answer {string.Join(' ', command)}: {why}. It may still have taken effect; run `trefoil cluster check`.")
                : IsOpen(text)
                ? CliFailure.Failed($"{node} could not confirm {string.Join(' ', command)}: {text}. "
                    + "See `trefoil cluster status`.")
                : CliFailure.Failed($"{node} refused {string.Join(' ', command)}: {text}");
    }

    /// <summary>True for a definite refusal; false for a lost reply or a change not confirmed in time.</summary>
    public static bool SurelyDidNothing(RespReply reply) =>
        reply.IsError && !reply.Text!.StartsWith(LostCode, StringComparison.Ordinal) && !IsOpen(reply.Text);

    public ValueTask DisposeAsync() => _connections.DisposeAsync();

    /// <summary>Every error after which a change can still take effect contains these words.</summary>
    private static bool IsOpen(string error) => error.Contains(" may still ", StringComparison.Ordinal);

    private async Task<RespReply> SendAsync(HostPort node, TimeSpan patience, string[] command, CancellationToken cancellation)
    {
        using var deadline = new CancellationTokenSource(patience, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellation);
        RespConnection? connection = null;
        try
        {
            (connection, var failure) = await _connections.ShareAsync(node).WaitAsync(either.Token);
            if (connection is null)
            {
                return RespReply.Error($"{UnreachableCode} {failure}");
            }

            var reply = await connection.SendAsync(new RespCommand(command), either.Token);

            // The client library's errors repeat the node's address, so remove it.
            return reply.IsError && (reply.Text!.StartsWith(UnreachableCode, StringComparison.Ordinal) || reply.Text.StartsWith(LostCode, StringComparison.Ordinal))
                ? RespReply.Error(reply.Text.Replace($" {node}: ", " ", StringComparison.Ordinal))
                : reply;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            var code = connection is null ? UnreachableCode : LostCode;
            return RespReply.Error($"{code} no reply within {patience.TotalSeconds:0} s");
        }
    }
}
