using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Learning;

/// <summary>Reads every claim under a prefix, page by page, from one owner of each range.</summary>
/// <remarks>
/// Other owners get the client's request with a <see cref="Passage"/> and a cursor as its body, so they check the
/// client's rights themselves. The node that was asked learns; they only answer with a <see cref="ClaimPage"/>.
/// </remarks>
internal sealed class PrefixScan(AssertionService service, AssertionCluster cluster, Exchange exchange, Utf8Text prefix)
{
    public const int MaxCursorBytes = 4096;

    private static readonly TimeSpan PageTimeout = TimeSpan.FromSeconds(20);

    private readonly byte[] _fingerprint = QueryRoutes.FingerprintOf(exchange);

    /// <summary>Takes some of the claims; a refusal ends the scan.</summary>
    public delegate Invalid? Sink(IReadOnlyList<ClaimState> claims);

    /// <summary>Null once a sink has had all claims.</summary>
    /// <param name="begin">Called again when an owner fails or the ranges change: the scan then starts over.</param>
    /// <param name="ended">Throws.</param>
    public async Task<Invalid?> RunAsync(Func<Sink> begin, CancellationToken ended)
    {
        var failed = new List<NodeId>();
        for (var turn = 0; turn < MergedReads.MaxTurns; turn++)
        {
            if (await new QuorumReads(cluster).FindReadersAsync(exchange, rule: null, failed) is { } refusal)
            {
                return refusal;
            }

            var map = exchange.Map;
            if (map.IsAlone || map.ServesAll)
            {
                return await ReadHereAsync(only: null, begin(), ended);
            }

            if (Speakers.Choose(map, prefix.Span, failed) is not { } speakers)
            {
                break;
            }

            var (passage, take) = (new Passage(map.RangesVersion, speakers), begin());
            var end = default(End);
            for (var i = 0; i < speakers.Count && end == default; i++)
            {
                end = speakers[i] == map.Self
                    ? new End(await ReadHereAsync(MergedReads.RuleOf(map, passage), take, ended))
                    : await ReadThereAsync(map.Find(speakers[i])!, passage, take, ended);
            }

            if (end.Stale is { } stale)
            {
                await cluster.MapAfterAsync(map, [stale], ended);
            }
            else if (!end.Failed.IsNone)
            {
                failed.Add(end.Failed);
            }
            else
            {
                return end.Refusal;
            }
        }

        return OwnerCalls.Unreachable("a model needs all claims of the prefix, but an owner of some of the ranges");
    }

    /// <summary>Answers another node with the next page of the ranges that this one speaks for.</summary>
    public async Task AnswerAsync()
    {
        if (await exchange.BodyAsync(MaxCursorBytes, InvalidCodes.BodyTooLarge) is not { } body)
        {
            return;
        }

        Utf8Text.TryCreate(body.ToArray(), out var cursor);
        var invalid = QueryCursor.TryRead(body.IsEmpty ? default(Utf8Text?) : cursor, _fingerprint, out var after)
            ?? (exchange.Map.AnswersAlone ? null : new(ProblemCodes.NotCaughtUp, "", "this node is catching up"));
        var page = new ClaimPage();
        invalid ??= Read(exchange.Only, ref after, page.Add, exchange.Aborted);
        await (invalid is not null ? exchange.RefuseAsync(invalid) : exchange.AnswerAsync(
            200, "application/octet-stream", page.End(after is { } next ? QueryCursor.Write(_fingerprint, next) : "")));
    }

    private async Task<Invalid?> ReadHereAsync(SubjectRule? only, Sink take, CancellationToken ended)
    {
        ClaimKey? after = null;
        while (true)
        {
            if (Read(only, ref after, take, ended) is var refusal && (refusal is not null || after is null))
            {
                return refusal;
            }

            await Task.Yield();
        }
    }

    private Invalid? Read(SubjectRule? only, ref ClaimKey? after, Sink take, CancellationToken ended)
    {
        var limits = exchange.Limits.Reads;
        Invalid? refusal = null;
        using var reader = service.Read(only);
        after = reader.Visit(KeySelection.Under(prefix), after, limits.Page(limits.Candidates), key =>
        {
            refusal = key.IsComplete ? take(key.Claims) : new Invalid(
                RefusalCodes.TooManyClaims, "", $"{key.Key.Subject} has more claims under {key.Key.Predicate} than a "
                + "query may read: raise max_claims_per_answer and max_answer_size, or learn other prefixes");
            return refusal is null;
        }, ended);
        return refusal;
    }

    private async Task<End> ReadThereAsync(ClusterPeer peer, Passage passage, Sink take, CancellationToken ended)
    {
        var cursor = ReadOnlyMemory<byte>.Empty;
        do
        {
            var request = OwnerCalls.RequestOf(exchange, passage, cursor);
            var answer = await cluster.Http.AskAsync(peer.Api, request, PageTimeout, ended);
            if (answer is { IsStaleRoute: true })
            {
                return new End(Stale: answer);
            }

            if (answer is { Status: >= 400 and < 500 } && RefusalOf(answer) is { } theirs)
            {
                return new End(theirs);
            }

            if (answer is not { Status: StatusCodes.Status200OK }
                || ClaimPage.TryRead(answer.Body, out cursor) is not { } claims)
            {
                return new End(Failed: peer.Id);
            }

            if (take(claims) is { } refusal)
            {
                return new End(refusal);
            }
        }
        while (!cursor.IsEmpty);
        return default;
    }

    private static Invalid? RefusalOf(PeerAnswer answer)
    {
        if (answer.Header("Content-Type") != "application/problem+json")
        {
            return null;
        }

        var problem = JsonElement.Parse(answer.Body.Span);
        var code = problem.GetProperty("code").GetString();
        return ProblemCodes.All.Any(known => known.Code == code)
            ? new Invalid(code!, "", problem.GetProperty("detail").GetString()!)
            : null;
    }

    /// <summary>Why the claims of one node were not all read; the default if they were.</summary>
    private readonly record struct End(Invalid? Refusal = null, PeerAnswer? Stale = null, NodeId Failed = default);
}
