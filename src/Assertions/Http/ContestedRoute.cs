using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Http;

/// <summary>Lists the contested subjects and predicates under a prefix, the most conflicting first.</summary>
internal sealed class ContestedRoute(AssertionService service)
{
    public const string Path = "/v1/contested";

    public static readonly string[] Known = ["prefix", "predicate", "limit", "cursor", "latent"];

    private static readonly Invalid Behind = new(
        ProblemCodes.NotCaughtUp, "", "this node is still indexing its claims for conflicts: retry");

    /// <summary>What orders an answer among those of other nodes.</summary>
    public static byte[] RankOf(JsonElement answer)
    {
        var conflict = (uint)(answer.GetProperty("conflict").GetDecimal() * Ppm.One);
        var isLatent = answer.TryGetProperty("verdict", out var verdict) ? !verdict.ValueEquals("Contested") : conflict == 0;
        return isLatent ? [.. ContestedKeys.LatentRank] : ContestedKeys.RankOf(conflict);
    }

    public async Task ListAsync(Exchange exchange)
    {
        var fingerprint = QueryRoutes.FingerprintOf(exchange);
        var (limit, after, withLatent) = (0L, ReadOnlyMemory<byte>.Empty, false);
        var invalid = QueryRoutes.Select(exchange, required: false, out var selection)
            ?? Parameters.Number(exchange, "limit", 1, QueryRoutes.MaxLimit, QueryRoutes.DefaultLimit, out limit)
            ?? Parameters.Flag(exchange, "latent", out withLatent)
            ?? QueryCursor.TryReadPlace(exchange.Parameter("cursor"), fingerprint, out after);

        // Half of the time is left for other nodes, and for the answer.
        if (invalid is not null || !await service.Indexer.CatchUpAsync(exchange.TimeLeft / 2, exchange.Aborted))
        {
            await exchange.RefuseAsync(invalid ?? Behind);
            return;
        }

        var stable = service.StableThroughMs;
        ContestedPage page;
        using (var reader = service.Read(exchange.Only))
        {
            page = ContestedPage.Read(
                reader, selection, after, withLatent, service.NowMs,
                new(null, (int)limit, exchange.Aborted) { Limits = exchange.Reads });
        }

        exchange.Context.Response.Headers.CacheControl = "no-cache";
        await exchange.AnswerAsync(200, json =>
        {
            json.WriteStartArray("answers");
            foreach (var (found, conflict) in page.Items)
            {
                json.WriteStartObject();
                QueryRoutes.WriteKey(json, found.Key);
                QueryRoutes.WriteAnswer(json, found);
                if (found.Answer is null)
                {
                    json.WriteNumber("conflict", Ppm.ToDecimal(conflict));
                }

                json.WriteEndObject();
            }

            json.WriteEndArray();
            var next = page.Next is { } place ? QueryCursor.Write(fingerprint, place) : null;
            QueryRoutes.WriteEnd(json, stable, new LensOptions(), next);
        });
    }
}
