using System.Collections.Concurrent;
using System.Diagnostics;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;
using Xunit;

namespace Trefoil.Cluster.Deployment;

/// <summary>The ports of one load balancer on 127.0.0.1.</summary>
internal sealed record Balancer(string Name, int Api, int Influx, int Resp)
{
    public static Balancer Take(string name) => new(name, Ports.Take(), Ports.Take(), Ports.Take());
}

/// <summary>Three secured nodes and a gateway, with nginx, HAProxy and Prometheus run from the files in deploy/.</summary>
internal sealed class ReferenceDeployment(PeerCerts certs) : IDisposable
{
    public const string Password = "deployment-password";

    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-deploy-").FullName;
    private readonly List<(string Name, Process Process, ConcurrentQueue<string?> Log)> _processes = [];
    private readonly int _gatewayResp = Ports.Take();
    private readonly int _gatewayHttp = Ports.Take();

    public SeededNodes Nodes { get; } = new(
        "start", 3, seeds: 3, "--requirepass", Password, "--certs-dir", certs.Node,
        "--shutdown-delay-ms", "7000", "--trusted-proxies", "127.0.0.1");

    public Balancer Nginx { get; } = Balancer.Take("nginx");

    public Balancer Haproxy { get; } = Balancer.Take("haproxy");

    public int PrometheusPort { get; } = Ports.Take();

    public static string Shipped(string file) =>
        Path.GetFullPath(Path.Combine(AppContext.BaseDirectory, "..", "..", "..", "..", "deploy", file));

    public async Task StartAsync()
    {
        // Under root, nginx's workers run as nobody and keep long bodies here.
        File.SetUnixFileMode(_directory, File.GetUnixFileMode(_directory) | UnixFileMode.OtherExecute | UnixFileMode.GroupExecute);
        var (chain, key) = (Read("node.crt"), Read("node.key"));
        Write("ca.crt", Read("ca.crt"));
        Write("public.crt", chain);
        Write("public.key", key);
        Write("public.pem", chain + key);
        await SeededNodes.StartAsync(Nodes.All);
        Run("gateway", Tool.Trefoil, "gateway", "--seeds", string.Join(',', Nodes.All.Select(node => node.Address)),
            "--certs-dir", certs.Node, "--resp-port", $"{_gatewayResp}", "--gateway-port", $"{_gatewayHttp}");
        await Eventually.See(
            "cluster check", "all is well", () => TrefoilAsync("cluster", "check"),
            check => check.Output.Contains("all is well", StringComparison.Ordinal), SeededNodes.Deadline);
        StartProxies();

        string Read(string name) => File.ReadAllText(Path.Combine(certs.Node, name));
    }

    public void StartPrometheus(string token)
    {
        Write("token", token);
        Write("alerts.yml", Regex.Replace(Localized("prometheus/alerts.yml"), @"(?m)^( +for:) \w+$", "$1 1s"));
        var config = Regex.Replace(Localized("prometheus/prometheus.yml"), @"(_interval:) \w+", "$1 1s");
        Run("prometheus", "prometheus", $"--config.file={Write("prometheus.yml", config)}",
            $"--storage.tsdb.path={_directory}/tsdb", $"--web.listen-address=127.0.0.1:{PrometheusPort}");
    }

    public Task<ToolResult> TrefoilAsync(params string[] arguments) => Tool.RunAsync(
        "env", [$"TREFOILCLI_AUTH={Password}", Tool.Trefoil, .. arguments, "--node", Nodes[0].Address, "--cacert", certs.CaFile]);

    public async Task<string> RoleAsync(SeededNode node) => (await Tool.RunAsync(
        "env", $"TREFOILCLI_AUTH={Password}", Tool.Trefoil, "kv", "--local", "role", "--node", node.Address,
        "--cacert", certs.CaFile)).Output;

    public async Task<string> RedisAsync(int port, params string[] command)
    {
        var result = await Tool.RedisCliAsync(
            port, ["--tls", "--cacert", certs.CaFile, "--no-auth-warning", "-a", Password, .. command]);
        return (result.Output + result.Error).Trim();
    }

    public void Dispose()
    {
        foreach (var (name, process, log) in _processes)
        {
            process.Kill(entireProcessTree: true);
            process.WaitForExit();
            process.Dispose();
            TestContext.Current.TestOutputHelper?.WriteLine($"--- {name}\n{string.Join('\n', log)}");
        }

        Nodes.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    /// <summary>Debian keeps both proxies where only root's PATH looks.</summary>
    private static string Find(string program) => File.Exists($"/usr/sbin/{program}") ? $"/usr/sbin/{program}" : program;

    private static string OnLoopback(string text, Balancer ports)
    {
        var moved = Regex.Replace(text, @"(?m)^( +(?:listen|bind)) :?(443|8086|6379)\b", match =>
            $"{match.Groups[1]} 127.0.0.1:"
            + match.Groups[2].Value switch { "443" => ports.Api, "8086" => ports.Influx, _ => ports.Resp });
        Assert.DoesNotMatch(@"(?m)^ +(listen|bind) (?!127\.0\.0\.1:)", moved);
        return moved;
    }

    private void StartProxies()
    {
        var log = Path.Combine(Directory.CreateDirectory(Path.Combine(_directory, "node-nginx")).FullName, "log");
        var temporary = string.Concat(new[] { "client_body", "proxy", "fastcgi", "uwsgi", "scgi" }
            .Select(kind => $" {kind}_temp_path {_directory}/{kind};"));
        var nginx = Regex.Replace(OnLoopback(Localized("nginx/nginx.conf"), Nginx), @"/var/log/nginx/\w+\.log", log)
            .Replace("/run/nginx.pid", $"{_directory}/nginx.pid", StringComparison.Ordinal)
            .Replace("\nhttp {", "\nhttp {" + temporary, StringComparison.Ordinal);
        Run("nginx", Find("nginx"), "-e", "stderr", "-g", "daemon off;", "-c", Write("nginx.conf", nginx));
        Run("haproxy", Find("haproxy"), "-db", "-f", Write("haproxy.cfg", OnLoopback(Localized("haproxy/haproxy.cfg"), Haproxy)));
    }

    /// <summary>A shipped file with the addresses and paths of this deployment. One gateway stands in for both.</summary>
    private string Localized(string file)
    {
        var text = Regex.Replace(File.ReadAllText(Shipped(file)), @"10\.0\.0\.(\d+):(\d+)", match =>
            "127.0.0.1:" + (match.Groups[1].Value, match.Groups[2].Value) switch
            {
                ("21" or "22", "6379") => _gatewayResp,
                ("21" or "22", "18181") => _gatewayHttp,
                ([var node], "18180") => ClientPorts.Of(Nodes[node - '1']).Api,
                ([var node], "8086") => ClientPorts.Of(Nodes[node - '1']).Influx,
                _ => throw new InvalidDataException($"{file}: unknown address {match}"),
            });
        Assert.DoesNotContain("10.0.0.", text, StringComparison.Ordinal);
        return Regex.Replace(text, @"/etc/trefoil/\w+", _directory)
            .Replace("port 18181", $"port {_gatewayHttp}", StringComparison.Ordinal);
    }

    private string Write(string name, string text)
    {
        var path = Path.Combine(_directory, name);
        File.WriteAllText(path, text);
        return path;
    }

    private void Run(string name, string program, params string[] arguments)
    {
        var (process, log) = (Tool.Start(program, arguments), new ConcurrentQueue<string?>());
        _processes.Add((name, process, log));
        process.OutputDataReceived += (_, line) => log.Enqueue(line.Data);
        process.ErrorDataReceived += (_, line) => log.Enqueue(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }
}
