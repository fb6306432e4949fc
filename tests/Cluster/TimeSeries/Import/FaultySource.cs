using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary>What happens to an answer with points, which has two chunks.</summary>
public enum Fault
{
    BrokenOnce,
    LimitOnce,
    EndsEarly,
    LacksChunk,
}

/// <summary>Passes queries on to an influxd, and spoils the answers that have points.</summary>
internal static class FaultySource
{
    private const string Limit = """{"results":[{"error":"query-timeout limit exceeded"}]}""";

    public static async Task<WebApplication> StartAsync(InfluxClient source, Fault fault)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var (server, isOver) = (builder.Build(), false);
        server.Run(async context =>
        {
            var form = await context.Request.ReadFormAsync();
            var answer = await source.QueryAsync($"{form["q"]}", $"{form["db"]}", "&epoch=ns&chunked=true");
            if (!isOver && $"{form["q"]}".EndsWith("GROUP BY *", StringComparison.Ordinal))
            {
                isOver = true;
                context.Response.ContentLength = fault == Fault.BrokenOnce ? answer.Length : null;
                answer = answer.Split('\n')[fault == Fault.LacksChunk ? 1 : 0] + "\n";
                answer += fault == Fault.LimitOnce ? Limit : "";
            }

            await context.Response.WriteAsync(answer);
        });
        await server.StartAsync();
        return server;
    }
}
