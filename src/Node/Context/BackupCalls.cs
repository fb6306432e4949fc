using System.Collections.Concurrent;
using System.Net;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.KeyValue.Server;
using Trefoil.Node.Backup;
using Trefoil.Node.Lifetime;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Context;

/// <summary>Handles one call of <c>trefoil backup</c>. The request is valid until the task completes.</summary>
/// <exception cref="BackupRefusal">The call is invalid, or this node cannot serve it now.</exception>
internal delegate Task<ReadOnlyMemory<byte>> BackupCall(ReadOnlyMemory<byte> request, CancellationToken cancellation);

/// <summary>A <see cref="BackupCall"/> of a follower, whose generation was found to be that of the role.</summary>
internal delegate Task<ReadOnlyMemory<byte>> StandbyCall(
    ReadOnlyMemory<byte> request, ClusterRole role, CancellationToken cancellation);

/// <summary>Ends a <see cref="BackupCall"/> with one of the <see cref="ProblemCodes"/>.</summary>
/// <remarks>The client repeats the call after 409, 421, 429 and 503.</remarks>
internal sealed class BackupRefusal(string code, string detail) : Exception(detail)
{
    public string Code => code;

    public static BackupRefusal Malformed(string detail) => new(ProblemCodes.MalformedRequest, detail);

    public static BackupRefusal NotOwner(string detail) => new(ProblemCodes.StaleRoute, detail);

    public static BackupRefusal Busy(string detail) => new(ProblemCodes.Busy, detail);

    public static BackupRefusal Fenced() => Malformed("the cluster's role has changed since this call was made");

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

    /// <summary>Writes that only a standby takes.</summary>
    public ConcurrentDictionary<string, StandbyCall> Follows { get; } = [];

    public BackupMetrics Metrics { get; } = new();

    /// <summary>Serves the routes. The data models must have started.</summary>
    public void Serve(NodeContext node, KeyValueServer keys)
    {
        new SettingsCalls(node, keys).Register();
        Reads["cluster/report"] = Metrics.ReportAsync;
        Reads["cluster/last-backup"] = Metrics.NoteBackupAsync;
        Reads[HoldReport.Call] = (request, _) => Task.FromResult(Hold(node, request.Span));
        var roles = new RoleCalls(node, keys);
        node.Api.NodeRoutes["/v1/backup/{path}"] = exchange => AnswerAsync(node, exchange, FindRead(exchange));
        node.Api.NodeRoutes["/v1/restore/{path}"] = exchange => AnswerAsync(
            node, exchange,
            roles.Find(exchange.Variable, exchange.Identity.Caller) ?? FindWrite(exchange, node.Role.Current));
    }

    /// <summary>Only a follower writes to a cluster that is not active, and only in the generation that it
    /// names.</summary>
    private static BackupRefusal? FenceOf(Exchange exchange, ClusterRole role)
    {
        if (exchange.Parameter("generation") is not { } text)
        {
            return role.WriteRefusal is { } refusal ? BackupRefusal.Malformed(refusal) : null;
        }

        return !ulong.TryParse(text.Span, out var named) ? BackupRefusal.Malformed("the generation is not a number")
            : named > role.Generation ? BackupRefusal.Busy("this node has not learned of the cluster's role yet")
            : named < role.Generation || !role.Follows ? BackupRefusal.Fenced()
            : null;
    }

    private BackupCall? FindRead(Exchange exchange)
    {
        // Reading keys takes slot locks, and commands would wait for a background thread that holds one.
        var call = Reads.GetValueOrDefault(exchange.Variable);
        return call is null || exchange.Variable.StartsWith("keys/", StringComparison.Ordinal) ? call
            : (request, ended) => DedicatedThreads.Background.RunAsync(() => call(request, ended));
    }

    private BackupCall? FindWrite(Exchange exchange, ClusterRole role)
    {
        if (FenceOf(exchange, role) is { } refusal)
        {
            return (_, _) => throw refusal;
        }

        return !Follows.TryGetValue(exchange.Variable, out var call) ? Writes.GetValueOrDefault(exchange.Variable)
            : role.Follows ? (request, ended) => call(request, role, ended)
            : (_, _) => throw BackupRefusal.Malformed("only a standby takes this call");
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

    private async Task AnswerAsync(NodeContext node, Exchange exchange, BackupCall? call)
    {
        if (call is null)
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
            var answer = await call(request, exchange.Aborted);
            var (headers, clock) = (exchange.Context.Response.Headers, node.Status.Clock);
            headers.CacheControl = "no-store";
            headers[NodeTimeHeader.Name] =
                NodeTimeHeader.ValueOf(node.Time.GetUtcNow(), clock is { Doubt: null, Disagreement: null });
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
