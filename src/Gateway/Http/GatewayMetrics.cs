using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;

namespace Trefoil.Gateway.Http;

/// <summary>What Prometheus reads of a gateway. Names once published stay.</summary>
internal sealed class GatewayMetrics
{
    private static readonly double[] Bounds = [0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1, 5];
    private static readonly string[] Methods = ["GET", "HEAD", "POST", "OPTIONS"];
    private readonly Lock _lock = new();
    private readonly Dictionary<(string Method, int Status), long> _requests = [];
    private readonly long[] _buckets = new long[Bounds.Length + 1];
    private double _seconds;

    public void Observe(string method, int status, TimeSpan took)
    {
        method = Methods.Contains(method) ? method : "other";
        var (bucket, seconds) = (0, took.TotalSeconds);
        while (bucket < Bounds.Length && seconds > Bounds[bucket])
        {
            bucket++;
        }

        lock (_lock)
        {
            CollectionsMarshal.GetValueRefOrAddDefault(_requests, (method, status), out _)++;
            _buckets[bucket]++;
            _seconds += seconds;
        }
    }

    public string Write(NodeCalls[] calls, SeenCluster cluster)
    {
        var text = new StringBuilder();
        Single(text, "trefoil_gateway_nodes", "gauge", "Nodes of the cluster that the gateway knows.", cluster.Topology.Nodes.Count);
        Single(text, "trefoil_gateway_dead_nodes", "gauge", "Nodes that the others think dead: the gateway asks them last.", cluster.Dead.Count);
        Single(text, "trefoil_gateway_topology_version", "gauge", "Version of the topology that it routes by.", (long)cluster.Topology.Version);
        Single(text, "trefoil_gateway_open_circuits", "gauge", "Nodes that are left alone after failures.", calls.Sum(each => each.Open));
        Single(text, "trefoil_gateway_pending_requests", "gauge", "Requests that no node has answered yet.", calls.Sum(each => each.Pending));
        Single(text, "trefoil_gateway_retries_total", "counter", "Requests that were sent to another node after a failure.", calls.Sum(each => each.Retried));
        Single(text, "trefoil_gateway_hedged_reads_total", "counter", "Reads that a second node was asked for because the first was slow.", calls.Sum(each => each.Hedged));
        lock (_lock)
        {
            if (_requests.Count > 0)
            {
                WriteRequests(text);
            }
        }

        return text.ToString();
    }

    internal static void Single(StringBuilder text, string name, string type, string help, long value) =>
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {type}\n{name} {value}\n");

    private void WriteRequests(StringBuilder text)
    {
        const string Requests = "trefoil_gateway_requests_total", Duration = "trefoil_gateway_request_duration_seconds";
        text.Append(CultureInfo.InvariantCulture, $"# HELP {Requests} HTTP requests answered.\n# TYPE {Requests} counter\n");
        foreach (var ((method, status), count) in _requests.OrderBy(pair => pair.Key.Method, StringComparer.Ordinal).ThenBy(pair => pair.Key.Status))
        {
            text.Append(CultureInfo.InvariantCulture, $"{Requests}{{method=\"{method}\",status=\"{status}\"}} {count}\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"# HELP {Duration} From the request's head to the end of the answer.\n# TYPE {Duration} histogram\n");
        var sum = 0L;
        for (var i = 0; i <= Bounds.Length; i++)
        {
            sum += _buckets[i];
            var bound = i < Bounds.Length ? Bounds[i].ToString(CultureInfo.InvariantCulture) : "+Inf";
            text.Append(CultureInfo.InvariantCulture, $"{Duration}_bucket{{le=\"{bound}\"}} {sum}\n");
        }

        text.Append(CultureInfo.InvariantCulture, $"{Duration}_sum {_seconds:R}\n{Duration}_count {sum}\n");
    }
}
