using System.Text;
using Trefoil.Cli.Assert;
using Trefoil.Cli.Local;
using Trefoil.Cli.Output;
using Trefoil.Cli.TimeSeries;
using Trefoil.Client;
using Trefoil.Primitives;

namespace Trefoil.Cli.Demo;

/// <summary>Writes a named value to each data model through one node, and reads it back. All are idempotent.</summary>
/// <remarks>Each method returns the problem, or null.</remarks>
internal sealed class ModelProbes(NodeDirectory node, TimeProvider time, CancellationToken cancellation)
    : IAsyncDisposable
{
    private readonly ClusterClient _keys = new([LocalCluster.RespOf(node)], LocalCluster.ClientOptions, time);
    private readonly AssertClient _claims = new(new Uri($"http://{LocalCluster.Host}:{node.Ports.Api}"), time);
    private readonly TsClient _points = new(new Uri($"http://{LocalCluster.Host}:{node.Ports.LineProtocol}"), time);

    public async Task<string?> WriteAsync(string name)
    {
        var claim = $$"""{"subject":"check/{{name}}","predicate":"is","object":{"Text":"{{name}}"},"confidence":1}""";
        var point = Encoding.UTF8.GetBytes($"probe,name={name} value=\"{name}\" {time.GetUtcNow().ToUnixTimeSeconds()}");
        var key = await KeyAsync("SET", $"probe:{name}", name);
        var (_, unclaimed) = await _claims.AskAsync("/v1/assertions", Encoding.UTF8.GetBytes(claim), cancellation);
        var (refused, unwritten) =
            await _points.WriteAsync($"/write?db={SamplePoints.Database}&precision=s", point, cancellation);
        return Problem("refuses a key", key == "OK" ? null : key ?? "nil")
            ?? Problem("refuses a claim", unclaimed?.Message)
            ?? Problem("refuses a point", refused ?? unwritten?.Message);
    }

    public async Task<string?> ReadAsync(string name)
    {
        var key = await KeyAsync("GET", $"probe:{name}");
        var (page, unasked) = await _claims.AskAsync($"/v1/query?subject=check/{name}", null, cancellation);
        var (points, unanswered) = await CountAsync($"SELECT count(value) FROM probe WHERE \"name\" = '{name}'");
        return Problem($"lacks the key {name}", key == name ? null : key ?? "nil")
            ?? Problem($"lacks the claim {name}", unasked?.Message ?? (page.Each("answers").Any() ? null : "no answer"))
            ?? Problem($"lacks the point {name}", unanswered ?? (points > 0 ? null : "no row"));
    }

    /// <summary>Checks that the data the demo loaded can be read.</summary>
    public async Task<string?> ReadSamplesAsync()
    {
        var keys = await Task.WhenAll(SampleData.Keys.Select(key => KeyAsync("EXISTS", key)));
        var (page, unasked) = await _claims.AskAsync($"/v1/query?prefix={SampleClaims.Topic}", null, cancellation);
        var claims = page.Each("answers").Sum(answer => answer.Member("candidates").GetInt32());
        var (points, unanswered) = await CountAsync("SELECT count(temperature) FROM greenhouse");
        return Problem("cannot be read", Array.Find(keys, key => key is not ("0" or "1")) ?? unasked?.Message ?? unanswered)
            ?? Count("keys", keys.Count(exists => exists == "1"), keys.Length)
            ?? Count("claims", claims, SampleClaims.CountOnTopic)
            ?? Count("points", points, SamplePoints.Count);
    }

    public ValueTask DisposeAsync()
    {
        _claims.Dispose();
        _points.Dispose();
        return _keys.DisposeAsync();
    }

    private async Task<string?> KeyAsync(params string[] words)
    {
        var command = new RespCommand(words);
        return (await _keys.SendAsync(HashSlot.Of(command.Arguments[1].Span), command, cancellation)).Text;
    }

    private async Task<(long Count, string? Problem)> CountAsync(string query)
    {
        var (answer, failure) = await _points.QueryAsync(query, SamplePoints.Database, cancellation);
        var rows = QueryVerb.SeriesOf(answer).SelectMany(series => series.Each("values"));
        return (rows.Sum(row => row[1].GetInt64()), failure?.Message);
    }

    private string? Count(string what, long found, long expected) =>
        Problem($"lacks sample {what}", found == expected ? null : $"{found} of {expected}");

    private string? Problem(string what, string? detail) => detail is null ? null : $"node {node.Index} {what}: {detail}";
}
