using System.Collections.Concurrent;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Recovery;

/// <summary>Damage that a running node finds in its stores. The node turns unready and repairs on restart.</summary>
internal sealed class DamageReports(NodeConfig config)
{
    private readonly ConcurrentDictionary<ModelStore, bool> _found =
        new(ModelStore.All.Where(store => store.IsMarked(config.DataDir)).ToDictionary(store => store, _ => true));

    private readonly TaskCompletionSource _restartWanted = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Completes when the node should start again at once, to replace a store.</summary>
    public Task RestartWanted => _restartWanted.Task;

    public IReadOnlyList<string> Reasons => _found.IsEmpty ? [] :
    [
        .. ModelStore.All.Where(_found.ContainsKey).Select(store =>
            $"The store of {store.Name} is damaged. If other nodes have copies, "
            + (IsStatic ? $"stop this node and move {store.Directories} aside." : "restart this node to fetch them.")),
    ];

    private bool IsStatic => config.ClusterFile.Length > 0;

    public bool Has(ModelStore store) => _found.ContainsKey(store);

    /// <summary>Reports every failure of a store, on whichever thread it occurs.</summary>
    public void Watch(ModelStore store, IOrderedStore ordered) =>
        ((RocksStore)ordered).Failed = failure => Notice(store, failure);

    /// <summary>Accepts any failure, but records only corruption.</summary>
    public void Notice(ModelStore store, Exception failure)
    {
        if (failure is OrderedStoreFailure { IsCorruption: true })
        {
            TryMark(store, failure.Message);
        }
    }

    /// <summary>Asks for a restart that replaces a store, unless the last start has already failed to.</summary>
    public void Replace(ModelStore store, string reason)
    {
        if (TryMark(store, reason))
        {
            _restartWanted.TrySetResult();
        }
    }

    private bool TryMark(ModelStore store, string reason)
    {
        if (!_found.TryAdd(store, true))
        {
            return false;
        }

        try
        {
            File.WriteAllText(store.MarkerIn(config.DataDir), reason);
            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false; // The disk is failing. The damage is found again after a restart.
        }
    }
}
