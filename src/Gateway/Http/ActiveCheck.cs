using System.Text.Json;

namespace Trefoil.Gateway.Http;

/// <summary>Asks all nodes that are not known to be dead for <c>/active</c> at once.</summary>
/// <remarks>The gateway's own topology has the role too, but stays as it is while no node answers.</remarks>
internal sealed class ActiveCheck(Forwarder api)
{
    public const string Path = "/active";

    private readonly Lock _lock = new();
    private Task<ProbeResult?> _running = Task.FromResult<ProbeResult?>(null);

    /// <summary>The answer of a ready node if there is one, else any that names the role, else null. Concurrent
    /// callers share one round of probes.</summary>
    public Task<ProbeResult?> RunAsync(SeenCluster cluster)
    {
        lock (_lock)
        {
            return _running = _running.IsCompleted ? AskAllAsync(cluster) : _running;
        }
    }

    private async Task<ProbeResult?> AskAllAsync(SeenCluster cluster)
    {
        var probes = cluster.Topology.Machines.Where(node => !cluster.Dead.Contains(node.Id))
            .Select(node => api.Calls.ProbeAsync(api.Route.PortOf(node), Path)).ToList();
        ProbeResult? refusal = null;
        await foreach (var probe in Task.WhenEach(probes))
        {
            var answer = await probe;
            if (answer.Status == 200)
            {
                return answer;
            }

            refusal ??= answer.Status == 503 && NamesRole(answer.Text) ? answer : null;
        }

        return refusal;
    }

    private static bool NamesRole(string body)
    {
        try
        {
            return JsonElement.Parse(body).TryGetProperty("role", out _);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            return false;
        }
    }
}
