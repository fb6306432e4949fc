using System.Net;

namespace Trefoil.Node.Configuration;

/// <summary>Completes and checks the settings of the Sentinel port.</summary>
internal static class SentinelSettings
{
    public const int DataPortOffset = 100;

    /// <summary>0 if Sentinel is off.</summary>
    public static int DataPort(NodeConfig config) => config.SentinelPort == 0 ? 0
        : config.SentinelDataPort > 0 ? config.SentinelDataPort
        : config.SentinelPort + DataPortOffset;

    /// <summary>Why the settings do not fit together; null if they do.</summary>
    public static string? Problem(NodeConfig config) =>
        config.SentinelPort == 0 && ConfigKeys.FirstChanged(config, "sentinel_", "") is { } key
            ? $"{key} needs sentinel_port, such as 26379"
        : config.SentinelPort == 0 ? null
        : config.IsSharded ? "remove sentinel_port: clients of a sharded cluster use the Redis Cluster protocol"
        : DataPort(config) > IPEndPoint.MaxPort
            ? $"set sentinel_data_port: sentinel_port + {DataPortOffset} is not a port"
        : config.SentinelName.Length is 0 or > 128 || config.SentinelName.AsSpan().ContainsAnyExceptInRange('!', '~')
            ? "sentinel_name must be 1 to 128 printable ASCII characters, without spaces"
        : null;
}
