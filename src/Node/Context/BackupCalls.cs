using System.Collections.Concurrent;
using System.Net;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Model;
using Trefoil.Http;
using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Backup;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Storage;

namespace Trefoil.Node.Context;

/// <summary>Handles one call of <c>trefoil backup</c>. The request is valid until the task completes.</summary>
/// <exception cref="BackupRefusal">The call is invalid, or this node cannot serve it now.</exception>
internal delegate Task<ReadOnlyMemory<byte>> BackupCall(ReadOnlyMemory<byte> request, CancellationToken cancellation);

/// <summary>Ends a <see cref="BackupCall"/> with one of the <see cref="ProblemCodes"/>.</summary>
/// <remarks>The client repeats the call after 409, 421, 429 and 503.</remarks>
internal sealed class BackupRefusal(string code, string detail) : Exception(detail)
{
    public string Code => code;

    public static BackupRefusal Malformed(string detail) => new(ProblemCodes.MalformedRequest, detail);

    public static BackupRefusal NotOwner(string detail) => new(ProblemCodes.StaleRoute, detail);

    public static BackupRefusal Busy(string detail) => new(ProblemCodes.Busy, detail);

    /// <summary>Not a 503, because waiting frees no space.</summary>
    public static BackupRefusal DiskFull() =>
        new(InvalidCodes.BodyTooLarge, "the disk is full: free space or enlarge it, and restore again");
}

/// <summary>Serves <c>/v1/backup/{path}</c> to read node data and <c>/v1/restore/{path}</c> to write it.</summary>
internal sealed class BackupCalls
{
    public const int MaxRequestBytes = 32 << 20;

    private const int MaxAudited = 1000;

    private readonly ConcurrentDictionary<(long Minute, string? User, IPAddress? From, string Call), bool> _audited = [];

    /// <summary>By path, such as <c>keys/export</c>. A model adds its calls once it has recovered.</summary>
    public ConcurrentDictionary<string, BackupCall> Reads { get; } = [];

    /// <inheritdoc cref="Reads"/>
    public ConcurrentDictionary<string, BackupCall> Writes { get; } = [];

    public BackupMetrics Metrics { get; } = new();

    /// <summary>Serves the routes. The data models must have started.</summary>
    public void Serve(NodeContext node, KeyValueServer keys)
    {
        new SettingsCalls(node, keys).Register();
        Reads["cluster/report"] = Metrics.ReportAsync;
        Reads[HoldReport.Call] = (request, _) => Task.FromResult(Hold(node, request.Span));
        node.Api.NodeRoutes["/v1/backup/{path}"] = exchange => AnswerAsync(node, keys.Guard, exchange, Reads);
        node.Api.NodeRoutes["/v1/restore/{path}"] = exchange => AnswerAsync(node, keys.Guard, exchange, Writes);
    }

    private static ReadOnlyMemory<byte> Hold(NodeContext node, ReadOnlySpan<byte> request)
    {
        try
        {
            node.Status.Room.Holds.Report(request);
        }
        catch (DiskFailure failure)
        {
            node.DiskFailed(failure);
        }

        return default;
    }

    /// <summary>A <c>requirepass</c> from CONFIG SET leaves the API port open, but must still guard the keys.</summary>
    private static bool IsAdmitted(Guard guard, Exchange exchange) =>
        exchange.Identity.Caller is { IsProven: true } || guard.AdmitsByPortPassword(
            Credentials.Read(Credentials.TextOf(exchange.Context.Request, false), false)?.Secret,
            exchange.Identity.Address);

    private async Task AnswerAsync(
        NodeContext node, Guard guard, Exchange exchange, ConcurrentDictionary<string, BackupCall> calls)
    {
        if (!IsAdmitted(guard, exchange))
        {
            await exchange.RefuseAsync(ProblemCodes.Unauthenticated, "send the node's requirepass");
            return;
        }

        if (!calls.TryGetValue(exchange.Variable, out var call))
        {
            if (exchange.Variable.Split('/') is ["keys", _, _])
            {
                await exchange.RefuseAsync(ProblemCodes.StaleRoute, "that key member does not run on this node");
                return;
            }

            await exchange.RefuseAsync(
                ProblemCodes.UnknownRoute, "the node has no such call: the model is off, or the node is older than the client");
            return;
        }

        Audit(exchange, node.Time.GetUtcNow().ToUnixTimeSeconds() / 60);
        if (await exchange.BodyAsync(MaxRequestBytes, InvalidCodes.BodyTooLarge) is not { } request)
        {
            return;
        }

        try
        {
            // Reading keys takes slot locks, and commands would wait for a background thread that holds one.
            var isBackground = calls == Reads && !exchange.Variable.StartsWith("keys/", StringComparison.Ordinal);
            var answer = await (isBackground
                ? DedicatedThreads.Background.RunAsync(() => call(request, exchange.Aborted))
                : call(request, exchange.Aborted));
            exchange.Context.Response.Headers.CacheControl = "no-store";
            await exchange.AnswerAsync(200, "application/octet-stream", answer);
        }
        catch (BackupRefusal refusal)
        {
            await exchange.RefuseAsync(refusal.Code, refusal.Message);
        }
        catch (InvariantViolation violation)
        {
            Shutdown.AtOnce(node.Log, violation); // A restore writes the WAL of keys on this thread.
        }
    }

    /// <summary>The archiver calls every second, so each client's calls of a kind are logged once a minute.</summary>
    private void Audit(Exchange exchange, long minute)
    {
        var identity = exchange.Identity;
        if (_audited.Count > MaxAudited)
        {
            _audited.Clear();
        }

        if (_audited.TryAdd(
            (minute, identity.Caller?.Name, identity.Address, identity.Rule.Pattern + exchange.Variable), true))
        {
            identity.AuditAdmin(exchange.Variable);
        }
    }
}
