using Microsoft.Extensions.Logging;
using Trefoil.KeyValue.Cluster;
using Trefoil.Node.Lifetime;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;

namespace Trefoil.Node.Static;

/// <summary>The shards of a static cluster. Their states follow the file; other changes need a restart.</summary>
/// <remarks><paramref name="source"/> has the file as of startup, and <paramref name="load"/> rereads it.</remarks>
internal sealed class WatchedClusterFile(StaticClusterSource source, Func<ClusterFileResult> load, ILogger log)
{
    public static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    private volatile ShardRouter _router = ShardRouter.Of(source.File!);
    private string? _problem;
    private bool _isReading;

    public ShardRouter Router => _router;

    public void Reload()
    {
        // A read from a network file system can hang, and waiting for it would block one more thread each second.
        if (Interlocked.Exchange(ref _isReading, true))
        {
            return;
        }

        try
        {
            var problem = Apply(load());
            if (problem is not null && problem != _problem)
            {
                NodeLog.ClusterFileWarning(log, $"{problem}. The previous shard states stay in force");
            }

            _problem = problem;
        }
        finally
        {
            Volatile.Write(ref _isReading, false);
        }
    }

    private string? Apply(ClusterFileResult result)
    {
        var running = source.File!;
        if (result is not ClusterFileResult.Loaded { File: var file })
        {
            return ((ClusterFileResult.Failed)result).Errors[0];
        }

        if (file.ShardCount != running.ShardCount || file.Strategy != running.Strategy)
        {
            return "shard_count or sharding_strategy differs from that of the running node";
        }

        if (file.States.ToString() is var states && states != running.States.ToString())
        {
            // Apply the states first, so that whatever INFO reports is already in effect.
            running = running with { States = file.States };
            _router = ShardRouter.Of(running);
            source.File = running;
            NodeLog.ShardStatesChanged(log, states.Length > 0 ? states : "all active");
        }

        return null;
    }
}
