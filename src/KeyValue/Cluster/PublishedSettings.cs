using System.Collections.Concurrent;
using System.Globalization;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Cluster;

/// <summary>This node's <see cref="NodeSettings"/>, and their copy in the topology.</summary>
/// <remarks>As in Redis, the node's own values are authoritative. They can be set without a majority or before joining
/// a cluster, and are lost on exit unless CONFIG REWRITE saved them. The topology is updated whenever it
/// differs.</remarks>
internal sealed class PublishedSettings(ShardMember member)
{
    private const int RetryMs = 1000;

    private readonly ConcurrentDictionary<string, string> _own = [];
    private volatile Topology? _compared;
    private Task _publishing = Task.CompletedTask;
    private long _retryAtMs;

    /// <summary>This node's value; null if it has none.</summary>
    public string? Own(string name) => _own.GetValueOrDefault(name) is { Length: > 0 } value ? value : null;

    public void Set(string name, string value) => (_own[name], _compared) = (value, null);

    /// <summary>The address advertised to clients.</summary>
    public string IpOf(NodeRecord node) => Of(NodeSettings.Ip, node) ?? node.Endpoints.Host;

    /// <summary>The port advertised to clients. A hosted member's keeps its distance from its node's.</summary>
    public int PortOf(NodeRecord node) =>
        int.TryParse(Of(NodeSettings.Port, node), CultureInfo.InvariantCulture, out var port) && port > 0
            ? port + node.Endpoints.RespPort - member.Cluster.Topology.MachineOf(node).Endpoints.RespPort
            : node.Endpoints.RespPort;

    /// <summary>Empty if the node has none.</summary>
    public string HostnameOf(NodeRecord node) => Of(NodeSettings.Hostname, node) ?? node.Endpoints.Hostname;

    /// <summary>The host in redirects and slot maps. Empty for <c>unknown-endpoint</c>, so the client keeps its current
    /// host.</summary>
    public string EndpointOf(NodeRecord node) => member.Settings.EndpointType switch
    {
        "hostname" when HostnameOf(node) is { Length: > 0 } name => name,
        "unknown-endpoint" => "",
        _ => IpOf(node),
    };

    public void Tick(long nowMs)
    {
        if (!ReferenceEquals(_compared, member.Cluster.Topology) && _publishing.IsCompleted && nowMs >= _retryAtMs)
        {
            _publishing = PublishAsync();
        }
    }

    /// <summary>Proposes the differences. Returns null, or why the cluster refused, in which case it retries.</summary>
    public async Task<string?> PublishAsync()
    {
        var topology = _compared = member.Cluster.Topology;
        foreach (var (key, value) in Differences(topology))
        {
            var result = await member.Cluster.ProposeAsync(
                request => new TopologyCommand.SetSetting(request, key, value), CancellationToken.None);
            if (result is CommandResult.Refused refused)
            {
                (_compared, _retryAtMs) = (null, member.NowMs + RetryMs);
                return refused.Error;
            }
        }

        return null;
    }

    private string? Of(string name, NodeRecord node) =>
        node.MachineId == member.Cluster.Topology.MachineOf(member.Cluster.Self) ? Own(name)
        : NodeSettings.Of(member.Cluster.Topology, name, node.Id);

    /// <summary>Own values that the topology lacks, and those of removed nodes, which are deleted.</summary>
    private IEnumerable<Setting> Differences(Topology topology)
    {
        var self = member.Cluster.Self;
        return topology.Find(self) is not { IsHosted: false } ? [] : NodeSettings.Names
            .Where(name => Own(name) != NodeSettings.Of(topology, name, self))
            .Select(name => new Setting(NodeSettings.KeyOf(name, self), Own(name) ?? ""))
            .Concat(topology.Settings
                .Where(setting => NodeSettings.OwnerOf(setting.Key) is { } node && topology.Find(node) is null)
                .Select(setting => new Setting(setting.Key, "")));
    }
}
