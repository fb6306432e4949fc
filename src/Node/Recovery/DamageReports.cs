using System.Collections.Concurrent;
using Trefoil.Node.Configuration;
using Trefoil.Node.Lifetime;
using Trefoil.Storage.Ordered;

namespace Trefoil.Node.Recovery;

/// <summary>Damage that a running node finds in its files. The node is unready until a restart has repaired it.</summary>
internal sealed class DamageReports(NodeConfig config)
{
    /// <summary>Among <see cref="Names"/>, any file that belongs to no store.</summary>
    public const string OtherFiles = "other";

    private const string Damaged = "damaged";

    private readonly ConcurrentDictionary<ModelStore, string> _stores =
        new(ModelStore.MarkedIn(config.DataDir).ToDictionary(store => store, _ => Damaged));

    private readonly ConcurrentDictionary<SideLog, bool> _logs = [];

    /// <summary>The open RocksDB stores.</summary>
    public ConcurrentDictionary<ModelStore, RocksStore> Watched { get; } = [];

    /// <summary>An earlier run has marked a store, and this start has failed to replace it.</summary>
    public bool HasFailedRepair { get; } = ModelStore.MarkedIn(config.DataDir).Count > 0;

    public ICollection<ModelStore> Stores => _stores.Keys;

    public bool IsIdentityLost { get; set; }

    public bool Any => !_stores.IsEmpty || !_logs.IsEmpty || IsIdentityLost;

    /// <summary>The data models that have damage, and <see cref="OtherFiles"/>.</summary>
    public IEnumerable<string> Names =>
        _stores.Keys.Select(store => store.Name).Concat(_logs.IsEmpty && !IsIdentityLost ? [] : [OtherFiles]).Distinct();

    /// <summary>Nothing but another node's turn keeps this one from its repair.</summary>
    public bool IsRepairDue { get; set; }

    /// <summary>What the node is doing about it, or waiting for; null where it does not repair itself.</summary>
    public string? Outlook { get; set; }

    public IReadOnlyList<string> Reasons => Any ? [.. Findings().Append(Outlook).OfType<string>()] : [];

    public bool Has(ModelStore store) => _stores.ContainsKey(store);

    /// <summary>Reports every failure of a store, on whichever thread it occurs.</summary>
    public void Watch(ModelStore store, IOrderedStore ordered) =>
        (Watched[store] = (RocksStore)ordered).Failed = failure => Notice(store, failure);

    /// <summary>Records a failure if it is corruption. A start would not notice that, so it gets a marker.</summary>
    public void Notice(ModelStore store, Exception failure)
    {
        if (failure is OrderedStoreFailure { IsCorruption: true } && Report(store))
        {
            TryMark(store.MarkerIn(config.DataDir), failure.Message);
        }
    }

    /// <summary>Stops a store's service. A damaged store may fail its last flush, and is then closed as it is.</summary>
    public void Close(ModelStore store, IDisposable? service, IDisposable? files)
    {
        try
        {
            service?.Dispose();
        }
        catch (IOException) when (Has(store))
        {
            files?.Dispose();
        }
    }

    /// <summary>Records that a store is to be replaced. Returns whether that is news.</summary>
    public bool Report(ModelStore store, string mark = Damaged) => _stores.TryAdd(store, mark);

    public bool Report(SideLog log) => _logs.TryAdd(log, true);

    /// <summary>Leaves the markers by which the next start replaces all that is damaged.</summary>
    public bool TryMarkAll() => _stores.All(found => TryMark(found.Key.MarkerIn(config.DataDir), found.Value))
        && _logs.All(found => TryMark(found.Key.MarkerIn(config.DataDir), Damaged));

    /// <summary>False if the disk is failing.</summary>
    private static bool TryMark(string path, string text)
    {
        try
        {
            Directory.CreateDirectory(Path.GetDirectoryName(path)!);
            if (!File.Exists(path))
            {
                File.WriteAllText(path, text);
            }

            return true;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    private IEnumerable<string> Findings()
    {
        foreach (var (store, mark) in _stores.ToArray().OrderBy(found => found.Key.Name, StringComparer.Ordinal))
        {
            yield return $"The store of {store.Name} is {mark}." + (Outlook is null ? $" {ManualRemedy(store)}" : "");
        }

        foreach (var log in SideLog.All.Where(_logs.ContainsKey))
        {
            yield return $"The log in '{log.Folder}' is damaged.";
        }

        if (IsIdentityLost)
        {
            yield return "The file 'identity' is missing, so this node cannot restart. "
                + "If other nodes have copies, replace it by an empty node.";
        }
    }

    private string ManualRemedy(ModelStore store) => "If other nodes have copies, "
        + (config.ClusterFile.Length > 0
            ? $"stop this node and move {store.Directories} aside."
            : "restart this node to fetch them.")
        + " Otherwise take a backup before it stops.";
}
