using System.Text.Json.Nodes;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Deploy;

/// <summary>Stands in for the kubelets: it runs scheduled pods as processes, and reports their status.</summary>
/// <remarks>It acts only while the test waits in one of its methods. Every start of a pod gets a new address.</remarks>
internal sealed class Kubelet(Kubernetes cluster, PodLab lab)
{
    private static readonly TimeSpan Deadline = TimeSpan.FromMinutes(6);

    private readonly SortedSet<string> _ready = new(StringComparer.Ordinal);
    private int _lastHost;

    /// <summary>A server that has ended stays down until the test removes it from here.</summary>
    public Dictionary<string, DeployedServer> Servers { get; } = [];

    /// <summary>The pods that Kubernetes has stopped, and how many others were ready then.</summary>
    public List<(string Pod, int OthersReady)> Stops { get; } = [];

    public List<ToolResult> Jobs { get; } = [];

    public int Ready => _ready.Count;

    public async Task UntilAsync(string expected, Func<bool> isReached)
    {
        using var period = new PeriodicTimer(TimeSpan.FromSeconds(1));
        await Eventually.See("the pods", expected, SyncAsync, _ => isReached(), Deadline);

        async Task<string> SyncAsync()
        {
            await period.WaitForNextTickAsync();
            var pods = await cluster.ListAsync("Pod");
            foreach (var pod in pods.Where(IsActive))
            {
                await SyncPodAsync($"{pod["metadata"]!["name"]}", pod);
            }

            lab.PublishNames(_ready.Min);
            return string.Join('\n', pods.Select(pod => $"{pod["metadata"]!["name"]} {pod["status"]!.ToJsonString()}"));
        }
    }

    public async Task<ToolResult> DuringAsync(Task<ToolResult> command)
    {
        await UntilAsync("the end of a command", () => command.IsCompleted);
        return await command;
    }

    private static bool IsActive(JsonNode pod) =>
        pod["spec"]!["nodeName"] is not null && $"{pod["status"]!["phase"]}" is "Pending" or "Running";

    private async Task SyncPodAsync(string name, JsonNode pod)
    {
        var spec = pod["spec"]!;
        if (pod["metadata"]!["deletionTimestamp"] is not null)
        {
            await StopAsync(name);
        }
        else if ($"{spec["restartPolicy"]}" == "Never")
        {
            Jobs.Add(await lab.RunAsync(spec, spec["containers"]![0]!, name));
            await ReportAsync(name, Jobs[^1].ExitCode == 0 ? "Succeeded" : "Failed", isReady: false);
        }
        else if (!Servers.ContainsKey(name))
        {
            Servers[name] = lab.StartPod(spec, name, ++_lastHost);
        }
        else
        {
            var isReady = await lab.StatusAsync(name, "readinessProbe") == "200";
            var hasChanged = isReady ? _ready.Add(name) : _ready.Remove(name);
            if (hasChanged)
            {
                await ReportAsync(name, "Running", isReady);
            }
        }
    }

    private async Task StopAsync(string name)
    {
        _ready.Remove(name);
        Stops.Add((name, Ready));
        if (Servers.Remove(name, out var server))
        {
            await server.StopAsync();
        }

        await cluster.SendAsync(HttpMethod.Delete, $"pods/{name}?gracePeriodSeconds=0");
    }

    private async Task ReportAsync(string name, string phase, bool isReady) =>
        await cluster.SendAsync(HttpMethod.Patch, $"pods/{name}/status", $$"""
            { "status": { "phase": "{{phase}}", "conditions": [
              { "type": "Ready", "status": "{{isReady}}", "lastTransitionTime": "{{TimeProvider.System.GetUtcNow():s}}Z" }
            ] } }
            """);
}
