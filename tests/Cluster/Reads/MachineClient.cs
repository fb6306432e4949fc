using System.Net;
using System.Net.Sockets;
using Trefoil.Cluster.Failover.Network;
using Trefoil.Cluster.Harness;

namespace Trefoil.Cluster.Reads;

/// <summary>An HTTP answer. Its status is 0 if none came.</summary>
internal sealed record Reply(int Status, string Body, bool IsMarked)
{
    public bool IsComplete => Status == 200 && !IsMarked && !Body.Contains("\"error\"", StringComparison.Ordinal);
}

/// <summary>A client of claims and points on the same machine as its node, which it reaches in any partition.</summary>
internal sealed class MachineClient(NetworkCluster cluster, int node) : IDisposable
{
    public HttpMessageHandler Handler { get; } = new SocketsHttpHandler
    {
        UseProxy = false,
        ConnectCallback = async (to, cancellation) =>
        {
            var socket = cluster.Lab.Tcp(node);
            try
            {
                await socket.ConnectAsync(IPAddress.Parse(to.DnsEndPoint.Host), to.DnsEndPoint.Port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            }
            catch
            {
                socket.Dispose();
                throw;
            }
        },
    };

    public string Api => $"http://{NetworkLab.AddressOf(node)}:18180";

    public string Influx => $"http://{NetworkLab.AddressOf(node)}:8086";

    private HttpClient Http => field ??= new(Handler);

    /// <summary>
    /// A client for each node, once all of them read the empty database <c>d</c> and the claims unmarked.
    /// </summary>
    public static async Task<MachineClient[]> ForAllAsync(NetworkCluster cluster)
    {
        MachineClient[] clients = [.. cluster.Addresses.Select((_, index) => new MachineClient(cluster, index + 1))];
        await Eventually.See(
            "the check", "three copies of everything",
            () => clients[0].RunAsync(Tool.Trefoil, "cluster", "check", "--wait", "--node", $"{cluster.Addresses[0]}"),
            check => check.ExitCode == 0, TestCluster.DefaultDeadline);
        await AwaitCompleteAsync(() => clients[0].QueryAsync("CREATE DATABASE d"));
        foreach (var client in clients)
        {
            await AwaitCompleteAsync(() => client.QueryAsync("SHOW MEASUREMENTS"));
            await AwaitCompleteAsync(() => client.GetAsync("/readyz"));
            await AwaitCompleteAsync(() => client.GetAsync("/v1/concepts"));
        }

        return clients;
    }

    public static Task<Reply> AwaitCompleteAsync(Func<Task<Reply>> read) =>
        Eventually.See("a read", "a complete answer", read, reply => reply.IsComplete, TestCluster.DefaultDeadline);

    public Task<Reply> QueryAsync(string statement, string parameters = "") =>
        SendAsync($"{Influx}/query?db=d&epoch=ns&q={Uri.EscapeDataString(statement)}{parameters}", "");

    public Task<Reply> GetAsync(string target) => SendAsync(Api + target, body: null);

    /// <summary>True if a quorum has acknowledged the points.</summary>
    public async Task<bool> WriteAsync(string lines) => (await SendAsync($"{Influx}/write?db=d", lines)).Status == 204;

    /// <summary>True if a quorum of the owners has acknowledged the claim.</summary>
    public async Task<bool> ClaimAsync(string subject) =>
        await SendAsync(
            $"{Api}/v1/assertions", $$"""{"subject":"{{subject}}","predicate":"p","object":{"Text":"v"},"confidence":1}""")
            is { Status: 200 or 201 } reply && !reply.Body.Contains("\"quorum\":false", StringComparison.Ordinal);

    /// <summary>Runs a program on this machine.</summary>
    public Task<ToolResult> RunAsync(params string[] command) =>
        Tool.RunAsync("ip", ["netns", "exec", cluster.Lab.NameOf(node), .. command]);

    public ChildProcess Start(params string[] command) =>
        ChildProcess.Start("ip", ["netns", "exec", cluster.Lab.NameOf(node), .. command]);

    /// <summary>A POST of the body, or a GET without one.</summary>
    public async Task<Reply> SendAsync(string url, string? body)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, url);
        request.Content = body is null ? null : new StringContent(body);
        try
        {
            using var response = await Http.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            return new((int)response.StatusCode, text, response.Headers.Contains("X-Trefoil-Warning"));
        }
        catch (Exception error) when (
            error is HttpRequestException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // HttpClient throws a bare SocketException if a new connection is reset before it has read the address.
            return new(0, error.Message, IsMarked: false);
        }
    }

    public void Dispose() => Http.Dispose();
}
