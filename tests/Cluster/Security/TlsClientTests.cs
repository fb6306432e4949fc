using System.Security.Cryptography.X509Certificates;
using StackExchange.Redis;
using Trefoil.Cli;
using Trefoil.Cli.Output;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Security;
using Xunit;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Security;

[Interop]
public sealed class TlsClientTests : IDisposable
{
    private readonly TlsCluster _cluster = new();

    private SeededNodes Nodes => _cluster.Nodes;

    private string Gateway => $"http://127.0.0.1:{_cluster.GatewayHttp}";

    public void Dispose() => _cluster.Dispose();

    [Fact]
    public async Task Stock_clients_work_over_TLS_through_a_failover_and_bad_certificates_are_refused()
    {
        await _cluster.StartAsync();
        await SeeAsync("exit code 0", async () => $"{await _cluster.TrefoilAsync("cluster", "check", "--node", Nodes[0].Address)}");
        var roles = await Task.WhenAll(Nodes.All.Take(3).Select(node => _cluster.RedisAsync(node.Port, "ROLE")));
        var primary = Nodes[Array.FindIndex(roles, role => role.StartsWith("master", StringComparison.Ordinal))];
        var survivor = Nodes.All.First(node => node != primary);
        await using var direct = await ConnectAsync(Nodes.All.Take(3).Select(node => node.Port));
        await SeeAsync("[{\"statement_id\":0}]", () => _cluster.CurlAsync($"{survivor.Influx}/query", "-d", "q=CREATE DATABASE d"));
        await UseAsync(survivor, "before");
        await using var proxied = await ConnectAsync([_cluster.GatewayResp]);
        Assert.Equal("before!", await direct.GetDatabase().StringGetAsync("before"));
        Assert.Contains("tls-port", await _cluster.RedisAsync(survivor.Port, "CLUSTER", "SHARDS"), StringComparison.Ordinal);
        await PublishAsync(direct, primary, survivor);
        await PlaintextAndBadLoginsAsync(survivor);

        primary.Dispose();

        await UseAsync(survivor, "after");
        await Eventually.See("failover", "a write", new WriteLedger(direct.GetDatabase()).SetAsync, isDone => isDone, 2 * Deadline);
        Assert.Equal("before!", await proxied.GetDatabase().StringGetAsync("before"));
        await BadCertificatesAsync(survivor);
    }

    private static Task<string> SeeAsync(string text, Func<Task<string>> look) =>
        Eventually.See("TLS", text, look, seen => seen.Contains(text, StringComparison.Ordinal), Deadline);

    private static async Task<string> CliAsync(params string[] arguments)
    {
        using var text = new StringWriter();
        Assert.NotEqual(ExitCodes.Ok, await CommandLine.RunAsync(arguments, text, text));
        return text.ToString();
    }

    private static string[][] Verbs(SeededNode node) =>
    [
        ["cluster", "check", "--node", node.Address],
        ["assert", "query", "--subject", "s", "--url", node.Api],
        ["ts", "databases", "--url", node.Influx],
    ];

    private Task<ConnectionMultiplexer> ConnectAsync(IEnumerable<int> ports)
    {
        var options = ConfigurationOptions.Parse(string.Join(',', ports.Select(port => $"127.0.0.1:{port}")));
        (options.Ssl, options.Password, options.AbortOnConnectFail) = (true, TlsCluster.Password, false);
        (options.ConfigCheckSeconds, options.ConnectTimeout, options.AsyncTimeout) = (1, 30_000, 5000);
        options.CheckCertificateRevocation = false;
        options.TrustIssuer(X509Certificate2.CreateFromPem(File.ReadAllText(_cluster.CaFile)));
        return ConnectionMultiplexer.ConnectAsync(options);
    }

    /// <summary>Writes each kind of data through a node and reads it through the gateway.</summary>
    private async Task UseAsync(SeededNode node, string name)
    {
        await SeeAsync("OK", () => _cluster.RedisAsync(node.Port, "SET", name, $"{name}!"));
        await SeeAsync($"{name}!", () => _cluster.RedisAsync(_cluster.GatewayResp, "GET", name));
        await SeeAsync("\"id\"", () => _cluster.CurlAsync(
            $"{node.Api}/v1/assertions",
            "--json", $$"""{"subject":"{{name}}","predicate":"is","object":{"Text":"secured"},"confidence":0.9}"""));
        await SeeAsync("secured", () => _cluster.CurlAsync($"{Gateway}/v1/query?subject={name}"));
        await SeeAsync("204", () => _cluster.CurlAsync($"{Gateway}/write?db=d", "-d", $"{name} v=4711 1", "-w", "%{http_code}"));
        await SeeAsync($"{name},1,4711", () => _cluster.InfluxAsync(new Uri(node.Influx).Port, $"SELECT v FROM \"{name}\""));
        await SeeAsync("secured", async () =>
            (await _cluster.TrefoilAsync("assert", "query", "--subject", name, "--url", node.Api)).Output);
        await SeeAsync("4711", async () =>
            (await _cluster.TrefoilAsync("ts", "query", $"SELECT v FROM \"{name}\"", "--db", "d", "--url", Gateway)).Output);
    }

    /// <summary>The subscriber is on one node, so one of the two messages crosses a link between nodes.</summary>
    private async Task PublishAsync(ConnectionMultiplexer client, params SeededNode[] publishers)
    {
        var messages = await client.GetSubscriber().SubscribeAsync(RedisChannel.Literal("news"));
        foreach (var node in publishers)
        {
            await SeeAsync(node.Address, async () =>
            {
                await _cluster.RedisAsync(node.Port, "PUBLISH", "news", node.Address);
                return messages.TryRead(out var message) ? $"{message.Message}" : "";
            });
        }
    }

    private async Task PlaintextAndBadLoginsAsync(SeededNode node)
    {
        foreach (var port in new[] { node.Port, _cluster.GatewayResp })
        {
            Assert.Contains("requires TLS", (await Tool.RedisCliAsync(port, "PING")).Output, StringComparison.Ordinal);
        }

        Assert.Contains("use https", (await SeededNode.CurlAsync($"{Gateway}/v1/health")).Output, StringComparison.Ordinal);
        var (wrong, token) = (Path.Combine(_cluster.Root, "wrong"), Path.Combine(_cluster.Root, "token"));
        var added = await _cluster.TrefoilAsync("user", "add", "nobody", "--node", node.Address);
        await File.WriteAllTextAsync(wrong, "wrong\n");
        await File.WriteAllTextAsync(token, added.Ok().Output.Split(' ')[^1]);
        foreach (var verb in Verbs(node))
        {
            string[] secure = [.. verb, "--cacert", _cluster.CaFile];
            Assert.Contains("requires TLS. Pass --cacert", await CliAsync(verb), StringComparison.Ordinal);
            Assert.Contains("not signed by a trusted CA", await CliAsync([.. verb, "--tls"]), StringComparison.Ordinal);
            Assert.Contains("requires a password", await CliAsync(secure), StringComparison.Ordinal);
            Assert.Contains("refused the login", await CliAsync([.. secure, "--password-file", wrong]), StringComparison.Ordinal);
            string[] denied = verb[0] == "ts" ? ["ts", "query", "SELECT v FROM m", "--db", "d", .. secure[2..]] : secure;
            Assert.Contains(
                "trefoil user set", await CliAsync([.. denied, "--user", "nobody", "--password-file", token]), StringComparison.Ordinal);
        }
    }

    /// <summary>The running nodes reload each bad certificate, and then a good one.</summary>
    private async Task BadCertificatesAsync(SeededNode node)
    {
        var now = TimeProvider.System.GetUtcNow();
        using var own = X509Certificate2.CreateFromPemFile(_cluster.CaFile, Path.Combine(_cluster.Root, "ca.key"));
        using var foreign = CertificateAuthority.Create(now.AddDays(-1), now.AddDays(1));
        foreach (var (authority, host, hours, cause) in new[]
        {
            (own, "127.0.0.1", -1, "has expired"),
            (own, "other.example", 1, "not valid for the name 127.0.0.1"),
            (foreign, "127.0.0.1", 1, "not signed by a trusted CA"),
        })
        {
            CertificateAuthority.WriteNode(_cluster.Certs, authority, [host], now.AddHours(-2), now.AddHours(hours));
            File.Copy(_cluster.CaFile, Path.Combine(_cluster.Certs, Tls.CaFile), overwrite: true);
            await SeeAsync("curl: (60)", () => _cluster.CurlAsync($"{node.Api}/v1/health"));
            foreach (var verb in Verbs(node))
            {
                await SeeAsync(cause, () => CliAsync([.. verb, "--cacert", _cluster.CaFile]));
            }
        }

        Nodes[3].Start();
        _cluster.StartGateway(Ports.Take(), Ports.Take());
        await SeeAsync($"cannot connect to {node.Address}: TLS certificate refused", () => Task.FromResult(_cluster.GatewayLog));
        await Nodes[3].LogsAsync("node.crt: the certificate is not signed by a trusted CA");
        await Nodes[3].LogsAsync($"cannot reach {node.Address}: TLS certificate refused: the certificate is not signed");
        (await Tool.TrefoilAsync("cert", "init", "127.0.0.1", "--renew", "--dir", _cluster.Root)).Ok();
        await SeeAsync("PONG", () => _cluster.RedisAsync(node.Port, "PING"));
    }
}
