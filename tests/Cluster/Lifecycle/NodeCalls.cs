using System.Globalization;
using System.Net.Sockets;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;

namespace Trefoil.Cluster.Lifecycle;

/// <summary>Requests that need no outside program. A node that is down gives status 0, or an error text.</summary>
internal static class NodeCalls
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);
    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = Timeout };

    public static Task<(int Status, string Body)> GetAsync(string url) => SendAsync(HttpMethod.Get, url, null);

    public static Task<(int Status, string Body)> PostAsync(string url, string body) =>
        SendAsync(HttpMethod.Post, url, new StringContent(body));

    public static Task<(int Status, string Body)> QueryAsync(this SeededNode node, string statement) =>
        PostAsync($"{node.Influx}/query?db=d&q={Uri.EscapeDataString(statement)}", "");

    public static Task<ToolResult> ClusterAsync(this SeededNode node, params string[] arguments) =>
        Tool.TrefoilAsync(["cluster", .. arguments, "--node", node.Address]);

    /// <summary><c>cluster check</c> for polling.</summary>
    public static Task<ToolResult> PollCheckAsync(this SeededNode node) =>
        Tool.QuickVerbAsync("cluster", "check", "--node", node.Address);

    /// <summary>Sends a command and follows MOVED. An array reply is joined with spaces.</summary>
    public static async Task<string> CallAsync(this SeededNode node, params string[] command)
    {
        var reply = await CallAsync(node.Port, command);
        return reply.StartsWith("MOVED ", StringComparison.Ordinal)
            ? await CallAsync(int.Parse(reply.Split(':')[^1], CultureInfo.InvariantCulture), command)
            : reply;
    }

    public static async Task<string> InfoAsync(this SeededNode node, string section, string field) =>
        (await RespCall.LocalAsync(node.Port, "INFO", section)).Split("\r\n").Select(line => line.Split(':', 2))
            .FirstOrDefault(pair => pair[0] == field)?[1] ?? "";

    private static async Task<string> CallAsync(int port, string[] command)
    {
        var (connection, failure) = await RespConnection.ConnectAsync(
            new HostPort("127.0.0.1", port), Timeout, TimeProvider.System, CancellationToken.None);
        if (connection is null)
        {
            return failure!;
        }

        await using (connection)
        {
            var reply = await connection.SendAsync(command).WaitAsync(Timeout);
            return reply.Items is { } items ? string.Join(' ', items.Select(item => item.Text))
                : reply.Text ?? $"{reply.Integer}";
        }
    }

    private static async Task<(int Status, string Body)> SendAsync(HttpMethod method, string url, HttpContent? body)
    {
        try
        {
            using var request = new HttpRequestMessage(method, url) { Content = body };
            using var response = await Http.SendAsync(request);
            return ((int)response.StatusCode, await response.Content.ReadAsStringAsync());
        }
        catch (Exception error) when (error is HttpRequestException or SocketException or TaskCanceledException)
        {
            return (0, error.Message);
        }
    }
}
