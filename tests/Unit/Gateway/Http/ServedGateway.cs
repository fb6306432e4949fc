using System.Net;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Gateway;
using Trefoil.Gateway.Http;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Gateway.Http;

/// <summary>A gateway's HTTP port before nodes that a test plays, and a client.</summary>
internal sealed record ServedGateway(HttpGateway Gateway, HttpClient Http) : IAsyncDisposable
{
    /// <summary>Starts it.</summary>
    /// <param name="ports">Of the nodes: each serves both its HTTP API and time series on one.</param>
    /// <param name="options">Whom it serves.</param>
    /// <param name="time">Its clock; null: the real one.</param>
    /// <param name="dead">The place of a node that the others think dead; -1: none.</param>
    /// <param name="isGuarded">Whether its host expects that the nodes need credentials.</param>
    public static async Task<ServedGateway> StartAsync(
        int[] ports, HttpGatewayOptions? options = null, TimeProvider? time = null, int dead = -1,
        bool isGuarded = false)
    {
        var topology = TopologyOf(ports);
        var cluster = new SeenCluster(topology, [.. topology.Nodes.Where(node => dead >= 0 && node.Endpoints.ApiPort == ports[dead]).Select(node => node.Id)]);
        var port = Loopback.FreePort();
        time ??= TimeProvider.System;
        var gateway = await HttpGateway.StartAsync(
            new IPEndPoint(IPAddress.Loopback, port), new Host(cluster, AccessControl.Open(time), isGuarded),
            options ?? new HttpGatewayOptions(), NullLogger.Instance, time, new Prng(1));
        var patient = new SocketsHttpHandler { Expect100ContinueTimeout = TimeSpan.FromMinutes(1) };
        return new ServedGateway(gateway, new HttpClient(patient) { BaseAddress = new Uri($"http://127.0.0.1:{port}") });
    }

    public int Port => Http.BaseAddress!.Port;

    public Task<HttpResponseMessage> GetAsync(string target, params (string Name, string Value)[] headers) => SendAsync(HttpMethod.Get, target, null, headers);

    public Task<HttpResponseMessage> PostAsync(string target, string body) => SendAsync(HttpMethod.Post, target, new StringContent(body));

    /// <summary>Returns with the head of the answer.</summary>
    public Task<HttpResponseMessage> SendAsync(HttpMethod method, string target, HttpContent? content, params (string Name, string Value)[] headers)
    {
        var address = new Uri(Http.BaseAddress + target[1..], new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        var request = new HttpRequestMessage(method, address) { Content = content };
        Array.ForEach(headers, header => request.Headers.TryAddWithoutValidation(header.Name, header.Value));
        return Http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);
    }

    public async ValueTask DisposeAsync()
    {
        Http.Dispose();
        await Gateway.DisposeAsync();
    }

    private static Topology TopologyOf(int[] ports)
    {
        var nodes = string.Concat(ports.Select((port, i) => $"[[nodes]]\nid = \"n{i}\"\naddress = \"127.0.0.1:{port}\"\napi_port = {port}\nshards = [{i}]\n"));
        var file = ClusterFile.Read(
            $"node_id = \"n0\"\nreplication_factor = 1\nshard_count = {ports.Length}\n{nodes}", "test");
        return Assert.IsType<ClusterFileResult.Loaded>(file).File.Topology;
    }

    private sealed record Host(SeenCluster Cluster, AccessControl Access, bool IsGuarded) : IHttpGatewayHost
    {
        public Tls? Tls => null;

        public IEnumerable<string> OwnNames => [];

        public bool IsOpen => true;

        public bool IsStopping => false;

        public bool ServesKeys => false;

        public void AddMetrics(MetricRegistry metrics)
        {
        }
    }
}
