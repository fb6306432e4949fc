using System.Text.Json;
using Trefoil.Sharding;

namespace Trefoil.Gateway.Http;

/// <summary>Finds out whether any node is ready, by asking all that are not known to be dead at once.</summary>
/// <param name="claims">Asks for <c>/readyz</c>, which covers a whole node.</param>
/// <param name="points">Asks for <c>/health</c>, where a node has no API port.</param>
/// <param name="servesKeys">Decides for a cluster whose nodes have neither port.</param>
internal sealed class ReadinessCheck(Forwarder claims, Forwarder points, Func<bool> servesKeys)
{
    private const int MaxReasons = 10;

    private readonly Lock _lock = new();
    private Task<string?> _running = Task.FromResult<string?>(null);

    /// <summary>Why no node is ready; null if one is. Concurrent callers share one round of probes.</summary>
    public Task<string?> RunAsync(SeenCluster cluster)
    {
        lock (_lock)
        {
            return _running = _running.IsCompleted ? AskAllAsync(cluster) : _running;
        }
    }

    private async Task<string?> AskAllAsync(SeenCluster cluster)
    {
        var probes = cluster.Topology.Machines.Where(node => !cluster.Dead.Contains(node.Id)).Select(AskAsync).ToList();
        await foreach (var probe in Task.WhenEach(probes))
        {
            if ((await probe).Status == 200)
            {
                return null;
            }
        }

        var results = await Task.WhenAll(probes);
        var hasOnlyKeys = results.All(result => result.IsClosed)
            && !cluster.Topology.Machines.Any(node => node.KeepsAssertions || node.KeepsTimeSeries);
        return hasOnlyKeys && servesKeys() ? null : string.Join("; ", results.Take(MaxReasons).Select(result =>
            result.Status is null ? result.Text : $"{result.Node}: {ReasonsIn(result.Text) ?? $"{result.Status}"}"));
    }

    private async Task<ProbeResult> AskAsync(NodeRecord node)
    {
        var probe = await claims.Calls.ProbeAsync(claims.Route.PortOf(node), "/readyz");
        return probe.IsClosed && !node.KeepsAssertions && node.Endpoints.LineProtocolPort > 0
            ? await points.Calls.ProbeAsync(points.Route.PortOf(node), "/health")
            : probe;
    }

    /// <summary>What an answer of either path gives as reasons; null if it is no such answer.</summary>
    internal static string? ReasonsIn(string body)
    {
        try
        {
            var answer = JsonElement.Parse(body);
            return answer.TryGetProperty("reasons", out var reasons)
                ? string.Join(", ", reasons.EnumerateArray().Select(reason => reason.GetString()))
                : answer.TryGetProperty("message", out var message) ? message.GetString() : null;
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return null;
        }
    }
}
