using System.Globalization;
using System.Net;
using Trefoil.KeyValue.Server;
using Trefoil.Sharding;
using static Trefoil.KeyValue.Commands.Server.ConfigParameter;

namespace Trefoil.KeyValue.Commands.Server;

/// <summary>Redis' <c>cluster-*</c> parameters about how a node is addressed, replaced and moved.</summary>
internal static class ClusterParameters
{
    public static IEnumerable<ConfigParameter> All =>
    [
        OneOf(
            "cluster-preferred-endpoint-type", ["ip", "hostname", "unknown-endpoint"],
            server => server.Settings.EndpointType,
            (server, value) => server.Settings.EndpointType = value.ToLowerInvariant()),
        Host(NodeSettings.Ip, _ => "", value => IsHostname(value) || IPAddress.TryParse(value, out _)
            ? null
            : "argument must be an IP address or a host name"),
        Host(
            NodeSettings.Hostname,
            server => server.Cluster.Topology.Find(server.Cluster.Self)?.Endpoints.Hostname ?? "",
            value => IsHostname(value) ? null : "Hostnames may only contain alphanumeric characters, hyphens or dots"),
        Published(Number(NodeSettings.NodeTimeout), LeaseMs) with { Apply = SetNodeTimeout },
        Published(Number(NodeSettings.MigrationBarrier), _ => "1"),
        Published(YesNo(NodeSettings.AllowsMigration, _ => true, (_, _) => { }), _ => "yes"),
    ];

    /// <summary>A parameter with the syntax of <paramref name="form"/> that other nodes learn of.</summary>
    private static ConfigParameter Published(ConfigParameter form, Func<KeyValueServer, string> unset) => form with
    {
        Get = server => server.Published.Own(form.Name) ?? unset(server),
        Apply = (server, value) => server.Published.Set(form.Name, value.ToLowerInvariant()),
    };

    private static ConfigParameter Number(string name) => Integer(name, 0, int.MaxValue, _ => 0, (_, _) => { });

    private static ConfigParameter Host(string name, Func<KeyValueServer, string> unset, Func<string, string?> check) =>
        Published(Text(name, _ => "", (_, _) => { }), unset) with
        {
            Check = (_, value) => value.Length > NodeEndpoints.MaxHostBytes
                ? $"argument must be at most {NodeEndpoints.MaxHostBytes} characters"
                : check(value),
            Apply = (server, value) => server.Published.Set(name, value),
            WasUnchecked = true,
        };

    private static bool IsHostname(string text) =>
        text.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '.');

    private static string LeaseMs(KeyValueServer server) => server.Cluster.Topology.SettingOf("lease_ms") ?? "1500";

    private static void SetNodeTimeout(KeyValueServer server, string value)
    {
        server.Published.Set(NodeSettings.NodeTimeout, value);
        if (int.Parse(value, CultureInfo.InvariantCulture) < int.Parse(LeaseMs(server), CultureInfo.InvariantCulture))
        {
            server.Warn($"cluster-node-timeout {value} has no effect: a failover always waits for the lease of "
                + $"{LeaseMs(server)} ms. Only lease_ms, when a cluster is founded, makes that shorter");
        }
    }
}
