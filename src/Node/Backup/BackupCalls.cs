using System.Collections.Concurrent;
using Trefoil.Assertions.Http;

namespace Trefoil.Node.Backup;

/// <summary>Answers one call of <c>trefoil backup</c>. The request is valid until the task completes.</summary>
/// <exception cref="BackupRefusal">The call is invalid, or cannot be answered here and now.</exception>
internal delegate Task<ReadOnlyMemory<byte>> BackupCall(ReadOnlyMemory<byte> request, CancellationToken cancellation);

/// <summary>Ends a <see cref="BackupCall"/> with one of the <see cref="ProblemCodes"/>.</summary>
/// <remarks>The client repeats the call after 409, 421, 429 and 503.</remarks>
internal sealed class BackupRefusal(string code, string detail) : Exception(detail)
{
    public string Code => code;

    public static BackupRefusal Malformed(string detail) => new(ProblemCodes.MalformedRequest, detail);

    public static BackupRefusal NotOwner(string detail) => new(ProblemCodes.StaleRoute, detail);

    public static BackupRefusal Busy(string detail) => new(ProblemCodes.Busy, detail);
}

/// <summary><c>/v1/backup/{path}</c>, which reads the node's data, and <c>/v1/restore/{path}</c>, which writes it.</summary>
internal sealed class BackupCalls
{
    public const int MaxRequestBytes = 32 << 20;

    /// <summary>By path, such as <c>keys/export</c>. A model adds its calls once it has recovered.</summary>
    public ConcurrentDictionary<string, BackupCall> Reads { get; } = [];

    /// <inheritdoc cref="Reads"/>
    public ConcurrentDictionary<string, BackupCall> Writes { get; } = [];

    /// <summary>Serves the routes. The data models must have started.</summary>
    public void Serve(NodeContext node)
    {
        Reads["cluster/topology"] = (_, _) => Task.FromResult<ReadOnlyMemory<byte>>(node.Cluster.Topology.Encode());
        node.Api.NodeRoutes["/v1/backup/{path}"] = exchange => AnswerAsync(exchange, Reads);
        node.Api.NodeRoutes["/v1/restore/{path}"] = exchange => AnswerAsync(exchange, Writes);
    }

    private static async Task AnswerAsync(Exchange exchange, ConcurrentDictionary<string, BackupCall> calls)
    {
        if (!calls.TryGetValue(exchange.Variable, out var call))
        {
            await exchange.RefuseAsync(
                ProblemCodes.UnknownRoute, "the node has no such call: the model is off, or the node is older than the client");
            return;
        }

        if (await exchange.BodyAsync(MaxRequestBytes, Trefoil.Assertions.Model.InvalidCodes.BodyTooLarge) is not { } request)
        {
            return;
        }

        try
        {
            var answer = await call(request, exchange.Aborted);
            exchange.Context.Response.Headers.CacheControl = "no-store";
            await exchange.AnswerAsync(200, "application/octet-stream", answer);
        }
        catch (BackupRefusal refusal)
        {
            await exchange.RefuseAsync(refusal.Code, refusal.Message);
        }
    }
}
