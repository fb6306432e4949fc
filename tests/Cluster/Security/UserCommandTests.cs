using System.Net.Http.Headers;
using System.Text.Json;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Security;
using Xunit;

namespace Trefoil.Cluster.Security;

public sealed class UserCommandTests : IDisposable
{
    private readonly string _directory = Directory.CreateTempSubdirectory("trefoil-test-").FullName;
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false });

    public void Dispose()
    {
        _http.Dispose();
        Directory.Delete(_directory, recursive: true);
    }

    [Fact]
    public async Task Users_and_tokens_work_over_http_after_a_crash_and_until_they_are_revoked()
    {
        var password = Path.Combine(_directory, "password");
        PrivateFile.Write(password, "root-password\r\n");
        using var nodes = new SeededNodes("start", 1, seeds: 0, "--requirepass-file", password, "--timeseries", "false");
        var (node, metrics) = (nodes[0], $"{nodes[0].Api}/metrics");
        await SeededNodes.StartAsync(node);
        Task<ToolResult> UserAsync(params string[] words) =>
            Tool.TrefoilAsync(["user", .. words, "--node", node.Address, "--password-file", password]);

        var secret = Field(await UserAsync("add", "ann", "metrics", "--role", "reader", "-o", "json"), "password");
        var token = Field(await UserAsync("token", "add", "ann", "ci", "-o", "json"), "token");
        Assert.Contains("user ann exists", (await UserAsync("add", "ann")).Error);
        Assert.Contains("+nosuch", (await UserAsync("set", "ann", "+nosuch")).Error);
        Assert.Contains("would be removed", (await UserAsync("remove", "ann", "--dry-run")).Ok().Output);
        var listed = (await UserAsync("list")).Ok().Output;
        Assert.Contains("claims:read: db:read: metrics (tokens: ci)", listed);
        var log = node.Log;

        node.Dispose();
        await SeededNodes.StartAsync(node);
        Assert.Equal((401, 200), (await StatusAsync(metrics, "wrong"), await StatusAsync(metrics, token)));
        (await UserAsync("set", "ann", "-metrics")).Ok();
        Assert.Equal(403, await StatusAsync(metrics, token));
        (await UserAsync("token", "remove", "ann", "ci")).Ok();
        Assert.Equal(401, await StatusAsync(metrics, token));

        Assert.Contains("audit: allowed user=default", log);
        Assert.All([secret, token, "root-password", "pbkdf2"], hidden => Assert.DoesNotContain(hidden, listed + log + node.Log));
    }

    [Fact]
    public async Task A_static_node_follows_its_users_file()
    {
        var (file, port) = (Path.Combine(_directory, "users"), Ports.Take());
        Task<ToolResult> UserAsync(params string[] words) => Tool.TrefoilAsync(["user", .. words, "--file", file]);
        Assert.Equal(1, (await UserAsync("list")).ExitCode);
        (await UserAsync("set", "default", "off")).Ok();
        (await UserAsync("add", "ann", "metrics")).Ok();
        var token = Field(await UserAsync("token", "add", "ann", "ci", "-o", "json"), "token");
        using var node = ServedNode.Create("--users-file", file, "--secret", "s", "--api-port", $"{port}");
        await node.StartAsync();
        var metrics = $"http://127.0.0.1:{port}/metrics";

        Assert.False(PrivateFile.IsExposed(file));
        Assert.Equal((401, 200), (await StatusAsync(metrics, "wrong"), await StatusAsync(metrics, token)));
        (await UserAsync("remove", "ann")).Ok();
        await Eventually.See(
            "the revocation", "401", () => StatusAsync(metrics, token), status => status == 401, SeededNodes.Deadline);
    }

    [Fact]
    public async Task Start_refuses_a_network_address_before_it_binds_or_writes_anything()
    {
        var data = Path.Combine(_directory, "data");

        // A documentation address, which no machine has.
        var ended = await Tool.TrefoilAsync("start", "--bind", "192.0.2.1", "--data-dir", data);

        Assert.Equal(2, ended.ExitCode);
        Assert.Contains("trefoil cert init 192.0.2.1\n", ended.Error);
        Assert.Contains("--insecure", ended.Error);
        Assert.False(Directory.Exists(data));
    }

    private static string Field(ToolResult result, string name) =>
        JsonElement.Parse(result.Ok().Output).GetProperty(name).GetString()!;

    private async Task<int> StatusAsync(string url, string bearer)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, url);
        request.Headers.Authorization = new AuthenticationHeaderValue("Bearer", bearer);
        using var answer = await _http.SendAsync(request, TestContext.Current.CancellationToken);
        return (int)answer.StatusCode;
    }
}
