using System.Text.Json;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Http;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Node.Context;
using Trefoil.Sharding;

namespace Trefoil.Node.Browsing;

/// <summary>The read-only routes of the key browser.</summary>
internal sealed class KeyRoutes(NodeContext node)
{
    private const int DefaultLimit = 100;
    private const int MaxLimit = 1000;

    /// <summary>Each request has its own connections to the nodes.</summary>
    private const int MaxRunning = 32;

    private int _running;

    public static void Add(NodeContext node)
    {
        var routes = new KeyRoutes(node);
        node.Api.NodeRoutes["/v1/keys"] = exchange => routes.AnswerAsync(exchange, routes.ListAsync);
        node.Api.NodeRoutes["/v1/keys/value"] = exchange => routes.AnswerAsync(exchange, ValueAsync);
    }

    private static async Task<Action<Utf8JsonWriter>> ValueAsync(Exchange exchange, CallerKeys keys, long cursor, int limit)
    {
        var found = (exchange.Parameter("key"), exchange.Parameter("ref")) switch
        {
            ({ } text, null) => Unescaped(text, "key"),
            (null, { } reference) => await KeyReference.FindAsync(keys, reference.ToString()),
            (null, null) => throw new KeyProblem(RefusalCodes.MissingParameter, "key or ref is required"),
            _ => throw new KeyProblem(RefusalCodes.BadParameter, "pass either key or ref, not both"),
        };
        var gone = new KeyProblem(ProblemCodes.UnknownKey, "the key does not exist; it may have expired or been deleted");
        var key = found ?? throw gone;
        keys.RequireKey(key.Span);
        keys.Require("type");
        var page = new ValuePage(keys, await keys.DescribeAsync(key) ?? throw gone);
        await page.FillAsync(cursor, limit);
        return page.Write;
    }

    private static byte[] Unescaped(Utf8Text text, string name) => EscapedText.Read(text.Span, isGlob: name == "pattern")
        ?? throw new KeyProblem(
            RefusalCodes.BadParameter, $@"{name} has a malformed escape: write a backslash as \\ and a byte as \xNN");

    private async Task<Action<Utf8JsonWriter>> ListAsync(Exchange exchange, CallerKeys keys, long cursor, int limit)
    {
        var listing = new KeyListing(keys, node.Cluster.Topology, node.Time);
        await listing.FillAsync(
            new((ulong)cursor), Unescaped(exchange.Parameter("pattern") ?? Utf8Text.Of("*"), "pattern"), limit);
        return listing.Write;
    }

    private async Task AnswerAsync(
        Exchange exchange, Func<Exchange, CallerKeys, long, int, Task<Action<Utf8JsonWriter>>> read)
    {
        var invalid = Parameters.Number(exchange, "limit", 1, MaxLimit, DefaultLimit, out var limit);
        var lastDatabase = node.Cluster.Topology.IsStandalone() ? StandaloneRules.Databases - 1 : 0;
        invalid = Parameters.Number(exchange, "db", 0, lastDatabase, 0, out var database) ?? invalid;
        if ((Parameters.Number(exchange, "cursor", 0, (1L << 46) - 1, 0, out var cursor) ?? invalid) is { } refusal)
        {
            await exchange.RefuseAsync(refusal);
            return;
        }

        try
        {
            if (Interlocked.Increment(ref _running) > MaxRunning)
            {
                throw new KeyProblem(ProblemCodes.Busy, $"{MaxRunning} requests for keys are running: retry in a second");
            }

            await using var keys = new CallerKeys(node, exchange, (int)database);
            if (database != 0)
            {
                keys.Require("select");
            }

            var write = await read(exchange, keys, cursor, (int)limit);
            exchange.Context.Response.Headers.CacheControl = "no-store";
            await exchange.AnswerAsync(200, write);
        }
        catch (KeyProblem problem)
        {
            if (problem.Code == ProblemCodes.Unauthenticated)
            {
                exchange.Context.Response.Headers.WWWAuthenticate = "Basic realm=\"Trefoil\"";
            }

            await exchange.RefuseAsync(problem.Code, problem.Message);
        }
        finally
        {
            Interlocked.Decrement(ref _running);
        }
    }
}
