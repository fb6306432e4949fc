namespace Trefoil.TimeSeries.Store;

/// <summary>The points of one retention policy, by its number, in one shard.</summary>
internal readonly record struct PolicyShard(uint Policy, int Shard)
{
    public static PolicyShard Of(Series series) => new(series.Measurement.Policy.Number, series.Shard);
}

/// <summary>All sums of a store, with each page under its first time. Immutable: a changed table shares other pages.</summary>
internal sealed class SumTable(Dictionary<PolicyShard, Dictionary<long, SumPage>> pages)
{
    private static readonly Dictionary<long, SumPage> NoPages = [];

    public static SumTable Empty { get; } = new([]);

    public IEnumerable<PolicyShard> Owners => pages.Keys;

    public IReadOnlyDictionary<long, SumPage> PagesOf(PolicyShard owner) => pages.GetValueOrDefault(owner, NoPages);

    public SumTable With(SumChanges changes)
    {
        var changed = new Dictionary<PolicyShard, Dictionary<long, SumPage>>(pages);
        foreach (var (owner, cells) in changes.Cells)
        {
            var own = changed[owner] = new(PagesOf(owner));
            foreach (var page in cells.GroupBy(cell => cell.Key.StartNs >> SumPage.Bits << SumPage.Bits))
            {
                own[page.Key] = new SumPage(page.Concat(own.GetValueOrDefault(page.Key)?.Cells ?? []), cell => cell);
            }
        }

        return new(changed);
    }

    /// <summary>Without the pages that are empty, expired or dropped, and with small cells only for recent values.</summary>
    public SumTable Pruned(Func<uint, TimeBounds> keptBy, SumGrain grain)
    {
        var pruned = pages.Select(owner => (owner.Key, Pages: Prune(owner.Value, keptBy(owner.Key.Policy))));
        return new(pruned.Where(owner => owner.Pages.Count > 0).ToDictionary());

        Dictionary<long, SumPage> Prune(Dictionary<long, SumPage> own, TimeBounds kept) => own
            .Where(page => page.Value.Cells.Length > 0 && TimeBounds.Around(page.Key, SumPage.Bits).Overlaps(kept))
            .ToDictionary(page => page.Key, page => Coarsen(page.Value));

        SumPage Coarsen(SumPage page) =>
            page.HasSmallCells && Array.Exists(page.Cells, cell => grain.Coarsen(cell.Key) != cell.Key)
                ? new(page.Cells, grain.Coarsen)
                : page;
    }
}
