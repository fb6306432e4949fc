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
    private string? _subdomain;
    private string[] _names = [];

    public PodLab(Release release, NetworkLab lab)
    {
        (_release, _lab) = (release, lab);
        PublishNames(behindService: null);
        File.WriteAllText(PathOf("nsswitch.conf"), "passwd: files\nhosts: files\n");
    }

    /// <summary>The pod's file system, which outlives it.</summary>
    public string RootOf(string pod) => PathOf(pod);

    public DeployedServer Start(JsonNode workload, string pod, int host) =>
        StartPod(workload["spec"]!["template"]!["spec"]!, pod, host);

    public DeployedServer StartPod(JsonNode spec, string pod, int host)
    {
        _subdomain ??= (string?)spec["subdomain"] ?? $"{_release.Find("StatefulSet", Release.Name)["spec"]!["serviceName"]}";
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
        var spec = cronJob["spec"]!["jobTemplate"]!["spec"]!["template"]!["spec"]!;
        foreach (var container in spec["initContainers"]!.AsArray().Concat(spec["containers"]!.AsArray()))
        {
            (await RunAsync(spec, container!, "job")).Ok();
        }

        return RootOf("job");
    }

    /// <summary>Runs a container to its end on host 0.</summary>
    public Task<ToolResult> RunAsync(JsonNode spec, JsonNode container, string pod)
    {
        var command = (container["command"]?.AsArray().Select(word => $"{word}") ?? Image.EntryPoint)
            .Select(word => word == "trefoil" ? Tool.Trefoil : word);
        var arguments = container["args"]!.AsArray()
            .Select(word => $"{word}".Replace("=/", $"={RootOf(pod)}/", StringComparison.Ordinal));
        string[] environment = [.. Image.Environment, .. _release.Prepare(spec, container, pod, RootOf(pod))];
        return Tool.RunAsync("ip", [.. Enter(0)[1..], "env", .. environment, .. command, .. arguments]);
    }

    /// <summary>Gives the pods that have started the names that a headless Service would, and one the Service's.</summary>
    public void PublishNames(string? behindService)
    {
        const string Domain = $"{Release.Namespace}.svc.cluster.local";
        string[] names =
        [
            "127.0.0.1 localhost",
            .. _pods.Select(pod => $"{NetworkLab.AddressOf(pod.Value.Host)} {pod.Key}.{_subdomain}.{Domain}"),
            behindService is null ? "" : $"{NetworkLab.AddressOf(_pods[behindService].Host)} {Release.Name}.{Domain}",
        ];
        if (!names.SequenceEqual(_names))
        {
            File.WriteAllLines(PathOf("hosts"), _names = names);
        }
    }

    /// <summary>Waits until a probe gets this status.</summary>
    public Task ProbeAsync(string pod, string probe, string status = "200") =>
        Eventually.Equals($"{probe} of {pod}", status, () => StatusAsync(pod, probe), DeployedServer.Deadline);

    /// <summary>The HTTP status of a probe, sent from host 0 as a kubelet would.</summary>
    public Task<string> StatusAsync(string pod, string probe)
    {
        var (host, container) = _pods[pod];
        var get = container[probe]!["httpGet"]!;
        var port = container["ports"]!.AsArray().Single(port => $"{port!["name"]}" == $"{get["port"]}")!["containerPort"];
        var url = $"{get["scheme"]}://{NetworkLab.AddressOf(host)}:{port}{get["path"]}";
        return ClientAsync("curl", "-sk", "--noproxy", "*", "-m", "10", "-o", "/dev/null", "-w", "%{http_code}", url);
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
