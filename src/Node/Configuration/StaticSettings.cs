namespace Trefoil.Node.Configuration;

/// <summary>Refuses the settings that cannot be combined with <c>cluster_file</c>.</summary>
internal static class StaticSettings
{
    public static string? Problem(NodeConfig config) =>
        config.IsManaged
            ? "cluster_file is a static map, so placement cannot be auto. Use 'trefoil serve' or --placement manual"
        : ConfigKeys.FirstChanged(config, "announce_", "_port") is { } announced
            ? $"{announced} cannot be combined with cluster_file: put the ports into that file"
        : FirstChangedTiming(config) is { } key ? $"remove {key}: a node with cluster_file runs neither Raft nor SWIM"
        : config.ConfirmReads == true ? Timing.UnconfirmedReads
        : config.SentinelPort != 0 ? "remove sentinel_port: a node with cluster_file never fails over"
        : null;

    private static string? FirstChangedTiming(NodeConfig config) => ConfigKeys.Sections["Timing"]
        .FirstOrDefault(key => key is ConfigKey.Number && key.Show(config) != key.Default)?.Name;
}
