namespace Trefoil.TimeSeries.Store;

/// <summary>The memtable and the policies of a flush. The catalog itself goes on changing while the flush runs.</summary>
internal sealed class FlushedState(Memtable memtable, ulong lsn, Catalog catalog)
{
    private readonly Dictionary<uint, (long RetentionNs, TimeBounds Kept)> _policies =
        catalog.Policies.ToDictionary(policy => policy.Number, policy => (policy.Settings.DurationNs, policy.Kept));

    public Memtable Memtable => memtable;

    /// <summary>Of the last record that the flush includes.</summary>
    public ulong Lsn => lsn;

    public uint NextPolicy { get; } = catalog.NextPolicy;

    public bool Has(uint policy) => _policies.ContainsKey(policy);

    public long RetentionOf(uint policy) => _policies.GetValueOrDefault(policy).RetentionNs;

    public TimeBounds KeptBy(uint policy) => _policies.TryGetValue(policy, out var found) ? found.Kept : TimeBounds.None;
}
