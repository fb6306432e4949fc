using System.Text.Json.Nodes;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Deploy;

/// <summary>Runs a release's pods on the hosts of a network lab. A hosts file stands in for the cluster's DNS.</summary>
internal sealed class PodLab : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly Dictionary<string, (int Host, JsonNode Container)> _pods = [];
    private readonly List<DeployedServer> _servers = [];
    private readonly Release _release;
    private readonly NetworkLab _lab;

    public PodLab(Release release, NetworkLab lab)
    {
        (_release, _lab) = (release, lab);
        PublishNames();
        File.WriteAllText(PathOf("nsswitch.conf"), "passwd: files\nhosts: files\n");
    }

    /// <summary>The pod's file system, which outlives it.</summary>
    public string RootOf(string pod) => PathOf(pod);

    public DeployedServer Start(JsonNode workload, string pod, int host)
    {
        var spec = workload["spec"]!["template"]!["spec"]!;
        var container = spec["containers"]![0]!;
        _pods[pod] = (host, container);
        _servers.Add(new(
            Enter(host), RootOf(pod) + Image.WorkingDirectory, [.. Image.Environment, .. _release.Prepare(spec, container, pod, RootOf(pod))],
            container["args"]!.AsArray().Select(word => $"{word}")));
        return _servers[^1];
    }

    /// <summary>Runs the containers of a CronJob in their order on host 0, and returns the pod's file system.</summary>
    public async Task<string> RunJobAsync(JsonNode cronJob)
    {
        var (spec, root) = (cronJob["spec"]!["jobTemplate"]!["spec"]!["template"]!["spec"]!, RootOf("job"));
        foreach (var container in spec["initContainers"]!.AsArray().Concat(spec["containers"]!.AsArray()))
        {
            var arguments = container!["args"]!.AsArray().Select(word => $"{word}".Replace("=/", $"={root}/", StringComparison.Ordinal));
            string[] environment = [.. Image.Environment, .. _release.Prepare(spec, container, "job", root)];
            (await Tool.RunAsync("ip", [.. Enter(0)[1..], "env", .. environment, Tool.Trefoil, .. arguments])).Ok();
        }

        return root;
    }

    /// <summary>Gives the pods that have started the names that a headless Service would, and the first the Service's.</summary>
    public void PublishNames()
    {
        var service = _release.Find("StatefulSet", Release.Name)["spec"]!["serviceName"];
        var lines = _pods.Select(pod =>
            $"{NetworkLab.AddressOf(pod.Value.Host)} {pod.Key}.{service}.{Release.Namespace}.svc.cluster.local");
        var first = _pods.Take(1).Select(pod =>
            $"{NetworkLab.AddressOf(pod.Value.Host)} {Release.Name}.{Release.Namespace}.svc.cluster.local");
        File.WriteAllLines(PathOf("hosts"), lines.Concat(first).Prepend("127.0.0.1 localhost"));
    }

    /// <summary>Waits until a probe, sent from host 0 as a kubelet would, gets this status.</summary>
    public Task ProbeAsync(string pod, string probe, string status = "200")
    {
        var (host, container) = _pods[pod];
        var get = container[probe]!["httpGet"]!;
        var port = container["ports"]!.AsArray().Single(port => $"{port!["name"]}" == $"{get["port"]}")!["containerPort"];
        var url = $"{get["scheme"]}://{NetworkLab.AddressOf(host)}:{port}{get["path"]}";
        return Eventually.Equals(
            $"{probe} of {pod}", status,
            () => ClientAsync("curl", "-sk", "--noproxy", "*", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", url),
            DeployedServer.Deadline);
    }

    /// <summary>The output of a program on host 0.</summary>
    public async Task<string> ClientAsync(params string[] command) =>
        (await Tool.RunAsync("ip", [.. Enter(0)[1..], .. command])).Output.Trim();

    public void Dispose()
    {
        _servers.ForEach(server => server.Dispose());
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary><c>ip netns exec</c> makes a mount namespace too, so these mounts are the command's alone.</summary>
    private string[] Enter(int host) =>
    [
        "ip", "netns", "exec", _lab.NameOf(host), "bash", "-c",
        """for file in hosts nsswitch.conf; do mount --bind "$0/$file" "/etc/$file" || exit; done; exec "$@" """, _directory,
    ];

    private string PathOf(string name) => Path.Combine(_directory, name);
}
