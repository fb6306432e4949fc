using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Lenses;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;

namespace Trefoil.Assertions.Http;

/// <summary>Which answers differ between two instants.</summary>
internal sealed class DiffRoute(AssertionService service)
{
    private const int MaxLimit = 500;

    /// <summary>Its parameters: those of a query without the instant, which it has two of.</summary>
    public static readonly string[] Known = [.. QueryRoutes.Every.Where(name => name is not "asOf"), "from", "to"];

    public Task CompareAsync(Exchange exchange)
    {
        var fingerprint = QueryRoutes.FingerprintOf(exchange);
        var (limit, after, options) = ((long)QueryRoutes.DefaultLimit, (ClaimKey?)null, new LensOptions());
        var page = new ChangePage([], null);
        var invalid = TimesOf(exchange, out var times)
            ?? QueryRoutes.Select(exchange, required: false, out var selection)
            ?? QueryRoutes.Options(exchange, service.NowMs, out options)
            ?? Parameters.Number(exchange, "limit", 1, MaxLimit, QueryRoutes.DefaultLimit, out limit)
            ?? QueryCursor.TryRead(exchange.Parameter("cursor"), fingerprint, out after);
        var stable = service.StableThroughMs;
        if (invalid is null)
        {
            QueryRoutes.Select(exchange, required: false, out selection);
            using var reader = service.Read(exchange.Only);
            var wanted = new PageRequest(after, (int)limit, exchange.Aborted)
            {
                Limits = exchange.Reads,
                Models = service.Models,
            };
            invalid = AssertionEngine.Compare(reader, selection, options, times, wanted, out page);
        }

        if (invalid is not null)
        {
            return exchange.RefuseAsync(invalid);
        }

        exchange.Context.Response.Headers.CacheControl = "no-cache";
        return exchange.AnswerAsync(200, json =>
        {
            json.WriteNumber("from", times.FromMs);
            json.WriteNumber("to", times.ToMs);
            json.WriteStartArray("changes");
            foreach (var change in page.Changes)
            {
                Write(json, change);
            }

            json.WriteEndArray();
            var cursor = page.Next is { } next ? QueryCursor.Write(fingerprint, next) : null;
            QueryRoutes.WriteEnd(json, stable, options with { AsOfMs = times.ToMs }, cursor, page.DependsOnActs);
        });
    }

    private static Invalid? TimesOf(Exchange exchange, out (long FromMs, long ToMs) times)
    {
        times = default;
        if ((Parameters.Time(exchange, "from", out var from) ?? Parameters.Time(exchange, "to", out _)) is { } invalid)
        {
            return invalid;
        }

        Parameters.Time(exchange, "to", out var to);
        if (from is null || to is null)
        {
            return new Invalid(RefusalCodes.MissingParameter, from is null ? "?from" : "?to", "a diff needs both from and to");
        }

        times = (from.Value, to.Value);
        return from < to ? null : new Invalid(RefusalCodes.BadParameter, "?to", "to must be later than from");
    }

    private static void Write(Utf8JsonWriter json, KeyChange change)
    {
        json.WriteStartObject();
        QueryRoutes.WriteKey(json, change.Key);
        if (change.Before is null || change.After is null)
        {
            json.WriteBoolean(change.LacksModel ? "noModel" : "tooManyClaims", true);
            json.WriteEndObject();
            return;
        }

        QueryRoutes.WriteModel(json, change.After);
        json.WritePropertyName("before");
        LensAnswerJson.Write(json, change.Before);
        json.WritePropertyName("after");
        LensAnswerJson.Write(json, change.After);
        LensAnswerJson.WriteIds(json, "added", change.Added);
        LensAnswerJson.WriteIds(json, "retracted", change.Retracted);
        json.WriteEndObject();
    }
}
