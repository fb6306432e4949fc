using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Rpc;
using Trefoil.Storage.Files;

namespace Trefoil.Assertions.Cluster;

/// <summary>Frees the space of claims that this node has given away. One owner.</summary>
internal sealed class StrayDropper(AssertionCluster cluster, AntiEntropyDriver driver)
{
    /// <summary>Requests with the usual timeouts that began while this node was an owner have ended by then.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(20);

    private readonly AssertionService _service = cluster.Service;
    private List<StrayRange> _chosen = [];
    private TimeSpan _chosenAt;
    private ulong _version;

    public Task Running { get; private set; } = Task.CompletedTask;

    /// <summary>The node may own a range again that it is dropping. No repair may see that before the drop ends.</summary>
    public bool MustEndBefore(ClusterMap map) => !Running.IsCompleted && map.RangesVersion != _version;

    /// <summary>A range has no digest to hand off while it shrinks.</summary>
    public StrayRange Hide(StrayRange stray) =>
        !Running.IsCompleted && _chosen.Exists(each => each.Range.Id == stray.Range.Id) ? stray with { Root = null } : stray;

    public void Follow(ClusterMap map, List<StrayRange> confirmed, TimeSpan now)
    {
        if (!Running.IsCompleted)
        {
            return;
        }

        _chosen = [.. _chosen.Intersect(confirmed)];
        if (_chosen.Count == 0)
        {
            (_chosen, _chosenAt) = (confirmed, now);
        }
        else if (now - _chosenAt >= Grace && !MayBeRead(map))
        {
            (_version, _chosenAt) = (map.RangesVersion, now);
            Running = driver.GuardAsync(() => DedicatedThreads.Background.RunAsync(() => DropAsync(map)));
        }
    }

    private bool MayBeRead(ClusterMap map) => _service.Time.GetElapsedTime(_service.LastScan) < Grace
        || cluster.LongRequests.Any(request => request.Value < map.RangesVersion);

    private async Task DropAsync(ClusterMap map)
    {
        var drops = StrayScan.Drops(_service.Store, map.Ranges, _chosen)
            .TakeWhile(_ => cluster.Map.RangesVersion == _version && !driver.Stopping.IsCancellationRequested);
        foreach (var drop in drops.Where(drop => drop.Ids.Count > 0))
        {
            if (await _service.Indexer.PausingAsync(() => _service.Pump.DropAsync(drop)) is not PostResult.Stored)
            {
                break;
            }
        }

        _service.Purger?.Request();
    }
}
