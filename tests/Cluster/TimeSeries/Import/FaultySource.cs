using System.Text.RegularExpressions;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Trefoil.Cluster.TimeSeries.Import;

/// <summary>What happens to an answer with points, which has two chunks.</summary>
public enum Fault
{
    BrokenOnce,
    LimitOnce,
    BusyOnce,
    EndsEarly,
    LacksChunk,
}

/// <summary>Passes queries on to an influxd, and changes or spoils its answers.</summary>
internal static class FaultySource
{
    private const string Limit = """{"results":[{"error":"query-timeout limit exceeded"}]}""";
    private const string Busy = """{"results":[{"error":"max-concurrent-queries limit exceeded(1, 1)"}]}""";

    /// <summary>Written from the source of InfluxDB 1.12, which has two further columns here.</summary>
    private const string NewerPolicies = """
        {"results":[{"statement_id":0,"series":[{"columns":["name","duration","shardGroupDuration","replicaN",
        "futureWriteLimit","pastWriteLimit","default"],"values":[["autogen","0s","168h0m0s",1,"6h0m0s","0s",true]]}]}]}
        """;

    public static Task<WebApplication> StartAsync(InfluxClient source, Fault fault)
    {
        var isOver = false;
        return StartAsync(source, (query, answer, response) =>
        {
            if (isOver || !query.EndsWith("GROUP BY *", StringComparison.Ordinal))
            {
                return answer;
            }

            isOver = true;
            response.ContentLength = fault == Fault.BrokenOnce ? answer.Length : null;
            var part = answer.Split('\n')[fault == Fault.LacksChunk ? 1 : 0] + "\n";
            return fault switch { Fault.BusyOnce => Busy, Fault.LimitOnce => part + Limit, _ => part };
        });
    }

    /// <summary>Answers as InfluxDB 1.12 does, which also has three further keywords.</summary>
    public static Task<WebApplication> StartNewerAsync(InfluxClient source) =>
        StartAsync(source, (query, answer, response) =>
        {
            var hasKeyword = Regex.IsMatch(query, "(?<!\")\\b(future|past|verbose)\\b", RegexOptions.IgnoreCase);
            response.StatusCode = hasKeyword ? StatusCodes.Status400BadRequest : StatusCodes.Status200OK;
            return query.StartsWith("SHOW RETENTION", StringComparison.Ordinal)
                ? NewerPolicies.ReplaceLineEndings("")
                : answer;
        });

    public static async Task<WebApplication> StartAsync(
        InfluxClient source, Func<string, string, HttpResponse, string> change)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrelCore().UseUrls("http://127.0.0.1:0");
        var server = builder.Build();
        server.Run(async context =>
        {
            var form = await context.Request.ReadFormAsync();
            var answer = await source.QueryAsync($"{form["q"]}", $"{form["db"]}", "&epoch=ns&chunked=true");
            await context.Response.WriteAsync(change($"{form["q"]}", answer, context.Response));
        });
        await server.StartAsync();
        return server;
    }
}
