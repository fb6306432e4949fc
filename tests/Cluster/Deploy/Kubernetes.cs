using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json.Nodes;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Deploy;

/// <summary>Kubernetes' API server, controllers and scheduler, on the loopback interface of a lab's host 0.</summary>
internal sealed class Kubernetes(NetworkLab lab) : IDisposable
{
    private const int ProxyPort = 8001;

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly List<ChildProcess> _programs = [];
    private readonly HttpClient _api = new(new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (_, cancellation) =>
        {
            var socket = lab.Tcp(0);
            await socket.ConnectAsync(IPAddress.Loopback, ProxyPort, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        },
    });

    private string[] Enter =>
        ["netns", "exec", lab.NameOf(0), "env", "-C", _directory, $"HOME={_directory}", "KUBECONFIG=config"];

    /// <summary>Starts a cluster with so many machines, a volume for each, and a restricted namespace.</summary>
    public async Task StartAsync(int machines)
    {
        WriteCredentials();
        Start("etcd", "--unsafe-no-fsync", "--log-level=error");
        var server = Start(
            "kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--bind-address=127.0.0.1", "--cert-dir=.",
            $"--advertise-address={NetworkLab.AddressOf(0)}", "--token-auth-file=tokens",
            "--service-account-key-file=key", "--service-account-signing-key-file=key", "--service-account-issuer=test",
            "--disable-admission-plugins=TaintNodesByCondition");
        await Eventually.See(
            "the API server", "ready", () => RunAsync("kubectl", "get", "--raw", "/readyz"),
            result => result.ExitCode == 0 || server.HasExited, DeployedServer.Deadline);
        Assert.False(server.HasExited, server.Log);

        // The machines send no heartbeats, so the controller that waits for those is off.
        string[] alone = ["--kubeconfig=config", "--leader-elect=false", "--secure-port=0"];
        Start(["kube-controller-manager", .. alone, "--controllers=*,-node-lifecycle-controller"]);
        Start(["kube-scheduler", .. alone]);
        await Start("kubectl", "proxy", $"--port={ProxyPort}").LogsAsync("Starting to serve");
        await CreateAsync($$"""
            apiVersion: v1
            kind: Namespace
            metadata: { name: {{Release.Namespace}}, labels: { pod-security.kubernetes.io/enforce: restricted } }
            {{string.Join('\n', Enumerable.Range(0, machines).Select(number => Machine($"machine-{number}")))}}
            """);
    }

    /// <summary>Runs helm or kubectl against this cluster.</summary>
    public Task<ToolResult> RunAsync(params string[] command) => Tool.RunLongAsync("ip", [.. Enter, .. command]);

    public async Task CreateAsync(string yaml, params string[] options) =>
        (await Tool.RunWithInputAsync(yaml, "ip", [.. Enter, "kubectl", "create", "-f", "-", .. options])).Ok();

    /// <summary>The namespace's objects of a core kind, such as Pod.</summary>
    public async Task<List<JsonNode>> ListAsync(string kind)
    {
        var list = await SendAsync(HttpMethod.Get, $"{kind.ToLowerInvariant()}s");
        var items = list["items"]!.AsArray().OfType<JsonNode>().ToList();
        items.ForEach(item => item["kind"] = kind);
        return items;
    }

    public async Task<JsonNode> SendAsync(HttpMethod method, string path, string? patch = null)
    {
        using var request = new HttpRequestMessage(
            method, $"http://127.0.0.1:{ProxyPort}/api/v1/namespaces/{Release.Namespace}/{path}");
        request.Content = patch is null ? null : new StringContent(patch, Encoding.UTF8, "application/merge-patch+json");
        using var response = await _api.SendAsync(request);
        var body = await response.Content.ReadAsStringAsync();
        Assert.True(response.IsSuccessStatusCode, $"{method} {path}: {body}");
        return JsonNode.Parse(body)!;
    }

    public void Dispose()
    {
        _programs.ForEach(program => program.Dispose());
        _api.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    private static string Machine(string name) => $$"""
        ---
        apiVersion: v1
        kind: Node
        metadata: { name: {{name}}, labels: { kubernetes.io/hostname: {{name}} } }
        status: { capacity: { cpu: 4, memory: 16Gi, pods: 10 } }
        ---
        apiVersion: v1
        kind: PersistentVolume
        metadata: { name: {{name}} }
        spec: { capacity: { storage: 10Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /unused } }
        """;

    private void WriteCredentials()
    {
        using var key = RSA.Create(2048);
        File.WriteAllText(Path.Combine(_directory, "key"), key.ExportRSAPrivateKeyPem());
        File.WriteAllText(Path.Combine(_directory, "tokens"), "test,test,test,system:masters\n");
        File.WriteAllText(Path.Combine(_directory, "config"), $$"""
            apiVersion: v1
            kind: Config
            clusters: [{ name: test, cluster: { server: "https://127.0.0.1:6443", certificate-authority: apiserver.crt } }]
            users: [{ name: test, user: { token: test } }]
            contexts: [{ name: test, context: { cluster: test, user: test, namespace: {{Release.Namespace}} } }]
            current-context: test
            """);
    }

    private ChildProcess Start(params string[] command)
    {
        _programs.Add(new(Tool.StartServer("ip", [.. Enter, .. command])));
        return _programs[^1];
    }
}
