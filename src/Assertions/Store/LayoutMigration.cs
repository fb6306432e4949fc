using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>A step from format 2 to 3. It moves the next arrivals into runs, and redactions to their ids.</summary>
/// <remarks>
/// A step is one atomic batch that also raises the watermark, so a crash loses only whole steps. Readers understand
/// both formats, and no record, digest or arrival number changes. Nothing may be staged meanwhile.
/// </remarks>
internal sealed class LayoutMigration
{
    private readonly IOrderedStore _store;
    private readonly StoreCounts _counts;
    private readonly RecordLookup _lookup;
    private readonly OrderedBatch _batch = new();
    private readonly StagedArrivals _arrivals;
    private readonly HashSet<AssertionId> _erased = []; // by this step
    private readonly ByteWriter _key = new();

    private LayoutMigration(IOrderedStore store, StoreCounts counts, StoreLayout layout)
    {
        (_store, _counts, _lookup) = (store, counts, new(store));
        _arrivals = new(store, _batch) { Layout = layout with { IsCompact = true } };
    }

    /// <summary>Moves about so many arrivals, and returns the layout that the store has then.</summary>
    public static StoreLayout Step(IOrderedStore store, StoreCounts counts, StoreLayout layout, int arrivals) =>
        new LayoutMigration(store, counts, layout).Run(arrivals);

    private StoreLayout Run(int arrivals)
    {
        var layout = new StoreLayout(IsCompact: true, MoveFrom(_arrivals.Layout.Watermark, arrivals));
        _arrivals.Finish();
        layout.WriteWatermark(_batch);
        _counts.Write(_batch, layout);
        _batch.Sort();
        _store.Write(_batch);
        return layout;
    }

    /// <summary>Returns the next watermark. A run sorts after the single rows in it, so it is moved whole.</summary>
    private ulong MoveFrom(ulong watermark, int arrivals)
    {
        using var rows = _store.Scan(StoreKeys.Arrival(_key, watermark), [StoreKeys.Arrivals + 1]);
        for (var last = watermark; rows.MoveNext() && !StoreKeys.IsRun(rows.Key); arrivals--)
        {
            var arrival = ArrivalWalk.ReadSingle(rows);
            if (arrivals <= 0 && arrival.Number > ArrivalRun.EndOf(last))
            {
                return arrival.Number;
            }

            if (arrival.Key.Kind == RecordKind.Redaction)
            {
                MoveRedaction(arrival.Key);
            }

            _batch.Delete(rows.Key);
            _arrivals.Insert(arrival, IsErased(arrival.Key.Id));
            last = arrival.Number;
        }

        // All single rows are older than the entries that commits have put into runs.
        return StoreLayout.Migrated.Watermark;
    }

    private bool IsErased(AssertionId id) =>
        _erased.Contains(id) || (_counts.Redactions > 0 && _store.Contains(StoreKeys.Id(_key, id, isErased: true)));

    private void MoveRedaction(RecordKey key)
    {
        // A redaction is the last kind of act, so all others stand before it.
        using var others = _store.Scan([.. StoreKeys.ActsOn(_key, key.Id)], StoreKeys.Act(_key, key));
        var known = _lookup.Claim(key.Id) with { HasActRows = others.MoveNext(), Redaction = _lookup.Act(key) };
        var entry = new ByteWriter();
        IdEntry.Write(entry, known);
        _batch.Put(StoreKeys.Id(_key, key.Id, isErased: true), entry.Written);
        _batch.Delete(StoreKeys.Id(_key, key.Id));
        _batch.Delete(StoreKeys.Act(_key, key));
        _erased.Add(key.Id);
        if (known.Claim is not null)
        {
            _arrivals.MarkErased(new(known.Arrival, known.Claim.Key));
        }
    }
}
