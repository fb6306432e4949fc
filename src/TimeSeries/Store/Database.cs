using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>A name for retention policies, one of which takes the writes that name none. Any thread may read it.</summary>
internal sealed class Database
{
    private Policy[] _policies = [];
    private Policy? _default;
    private ulong _lastDrop;

    internal Database(string name) => Name = name;

    /// <summary>Unique in the store.</summary>
    public string Name { get; }

    /// <summary>In the order in which they were made.</summary>
    public IReadOnlyList<Policy> Policies => Volatile.Read(ref _policies);

    /// <summary>What is meant where no policy is named; null if the database has none, or its default was dropped.</summary>
    public Policy? Default => Volatile.Read(ref _default);

    /// <summary>Series of all its policies; for the writer.</summary>
    internal int SeriesCount => Policies.Sum(policy => policy.SeriesCount);

    /// <inheritdoc cref="Policy.ActiveSeries"/>
    internal int ActiveSeries
    {
        get
        {
            var count = 0;
            foreach (var policy in Volatile.Read(ref _policies))
            {
                count += policy.ActiveSeries;
            }

            return count;
        }
    }

    /// <inheritdoc cref="Policy.Bytes"/>
    internal long Bytes => Volatile.Read(ref _policies).Sum(static policy => policy.Bytes);

    /// <summary>No tag of any measurement has had more values since the store was opened.</summary>
    internal int MostTagValues { get; set; }

    /// <summary>The packed time of the latest deletion since the store was opened.</summary>
    internal ulong LastDrop => Volatile.Read(ref _lastDrop);

    /// <summary>The policy of this name, the default one if the name is empty; null if there is none.</summary>
    public Policy? Find(string policy) =>
        string.IsNullOrEmpty(policy) ? Default : Array.Find(Volatile.Read(ref _policies), other => other.Settings.Name == policy);

    internal void Note(SchemaRecord applied)
    {
        if (applied.IsDrop && !applied.IsOfQuery)
        {
            Volatile.Write(ref _lastDrop, Math.Max(_lastDrop, applied.At.Packed));
        }
        else if (applied is SchemaRecord.KeepPolicy keep)
        {
            Find(keep.Settings.Name)?.StatedAt = applied.At.Packed;
        }
    }

    internal void Add(Policy policy) => Volatile.Write(ref _policies, [.. _policies, policy]);

    internal void Remove(Policy policy)
    {
        Volatile.Write(ref _policies, [.. _policies.Where(other => other != policy)]);
        if (_default == policy)
        {
            Volatile.Write(ref _default, null);
        }
    }

    internal void Prefer(Policy? policy) => Volatile.Write(ref _default, policy);
}
