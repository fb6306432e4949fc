using System.Globalization;
using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Trefoil.Node;
using Trefoil.Node.Configuration;
using Trefoil.Primitives;
using Trefoil.Sharding;

// Two nodes inside one program, which keep each claim twice: EmbeddedNode DIRECTORY PORT, with twelve free ports from PORT on.
var (directory, port) = (args[0], int.Parse(args[1], CultureInfo.InvariantCulture));
await using var first = await StartAsync("first", port);
await using var second = await StartAsync("second", port + 6, new HostPort("127.0.0.1", port));

// Membership: a node follows its cluster by itself, and shows it at any time.
using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
while (second.Cluster.Topology.Nodes.Count < 2 && await timer.WaitForNextTickAsync())
{
}

Console.WriteLine($"members: {second.Cluster.Topology.Nodes.Count}");

// The gateway of either node takes every request to who keeps the subject.
using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port + 8}") };

// After a third of the timeout the gateway asks another node, which may have the claim by then and answer OK, not
// Created.
http.DefaultRequestHeaders.Add("X-Request-Timeout", "60");
using var claim = new StringContent("""{"subject":"drug/aspirin","predicate":"treats","object":{"Text":"pain"},"confidence":0.9}""", Encoding.UTF8, "application/json");
using var posted = await http.PostAsync(new Uri("/v1/assertions?ack=quorum", UriKind.Relative), claim);
Console.WriteLine($"posted: {posted.StatusCode}");
var answer = await http.GetStringAsync(new Uri("/v1/query?subject=drug/aspirin", UriKind.Relative));
Console.WriteLine($"found: {answer.Contains("pain", StringComparison.Ordinal)}");

async Task<NodeHost> StartAsync(string name, int from, params HostPort[] seeds)
{
    var config = new NodeConfig
    {
        DataDir = Path.Combine(directory, name),
        Seeds = seeds,
        RangeSettings = [new Setting("assertion_replicas", "2")],
        Gateway = true,
        RespPort = from,
        ApiPort = from + 1,
        GatewayPort = from + 2,
        RpcPort = from + 3,
        SwimPort = from + 4,
        LineProtocolPort = from + 5,
    };
    var (node, failure) = await NodeHost.StartAsync(config, NullLoggerFactory.Instance, TimeProvider.System, CancellationToken.None);
    return node ?? throw new InvalidOperationException(failure!.Message);
}
