using System.Net;
using System.Net.Sockets;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;

namespace Trefoil.Cluster.Deployment;

/// <summary>An HTTPS client with its own loopback address. Answers are "STATUS BODY".</summary>
internal sealed class BalancedClient : IDisposable
{
    public BalancedClient(PeerCerts certs, string from)
    {
        var handler = certs.Handler();
        handler.ConnectCallback = async (context, cancellation) =>
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            socket.Bind(new IPEndPoint(IPAddress.Parse(from), 0));
            await socket.ConnectAsync(IPAddress.Loopback, context.DnsEndPoint.Port, cancellation);
            return new NetworkStream(socket, ownsSocket: true);
        };
        Http = new(handler)
        {
            Timeout = SeededNodes.Deadline,
            DefaultRequestHeaders = { Authorization = new("Bearer", ReferenceDeployment.Password) },
        };
    }

    public HttpClient Http { get; }

    public static string Claim(string subject) =>
        $$"""{"subject":"{{subject}}","predicate":"is","object":{"Text":"here"},"confidence":0.9}""";

    /// <summary>A POST if there is a body. Headers are "Name: value".</summary>
    public async Task<string> SendAsync(int port, string target, string? body = null, params string[] headers)
    {
        using var request = new HttpRequestMessage(body is null ? HttpMethod.Get : HttpMethod.Post, $"https://127.0.0.1:{port}{target}");
        request.Content = body is null ? null : new StringContent(body, null, "application/json");
        foreach (var header in headers.Select(header => header.Split(": ")))
        {
            request.Headers.Add(header[0], header[1]);
        }

        try
        {
            using var response = await Http.SendAsync(request);
            return $"{(int)response.StatusCode} {await response.Content.ReadAsStringAsync()}";
        }
        catch (Exception error) when (error is HttpRequestException or SocketException)
        {
            return $"000 {error.GetBaseException().Message}";
        }
    }

    public Task UntilAsync(string status, int port, string target, string? body = null) => Eventually.See(
        $"{target} on {port}", status, () => SendAsync(port, target, body),
        answer => answer.StartsWith(status, StringComparison.Ordinal), SeededNodes.Deadline);

    public void Dispose() => Http.Dispose();
}
