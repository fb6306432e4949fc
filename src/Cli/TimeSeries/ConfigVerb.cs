using Trefoil.Cli.Cluster.Printing;
using Trefoil.Cli.Output;
using Trefoil.Security;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Cli.TimeSeries;

/// <summary>config check: reads a cluster file as a node would, and shows the map that it describes.</summary>
internal static class ConfigVerb
{
    public static async Task<CliFailure?> CheckAsync(string path, TextWriter output, CancellationToken cancellation)
    {
        string text;
        try
        {
            text = await Task.Run(() => TextFile.ReadAllText(path), cancellation);
        }
        catch (Exception unreadable) when (unreadable is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return CliFailure.Usage($"ts config check: '{path}' cannot be read: {unreadable.Message}");
        }

        switch (ClusterFile.Read(text, path))
        {
            case ClusterFileResult.Loaded { File: var file }:
                output.Write(Describe(file));
                return null;
            case ClusterFileResult.Failed { Errors: var errors }:
                var count = errors.Count == 1 ? "an error" : $"{errors.Count} errors";
                return CliFailure.Usage($"'{path}' has {count}, so nodes will refuse to start.\n{string.Join('\n', errors.Select(Screen.Safe))}");
            default:
                throw new InvalidOperationException("ClusterFileResult has two cases.");
        }
    }

    private static string Describe(ClusterFile file) => $"""
        cluster {Screen.Safe(file.ClusterName)} as {Screen.Safe(file.Self.Name)} sees it: {file.ReplicationMode}, replication factor {file.ReplicationFactor}, {ShardMapText.Of(file.Strategy)}

        {ShardMapText.Of(ShardRouter.Of(file), isRunning: false)}
        """ + string.Concat(file.Warnings.Select(warning => $"\nwarning: {Screen.Safe(warning)}\n"));
}
