using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>The next batch for the sorted store: records merged with stored ones, and their index entries.</summary>
/// <remarks>Staged records affect later staging but are invisible to readers. The same records in the same order give
/// the same batch, so replay is deterministic.</remarks>
internal sealed class StagedRecords(IOrderedStore store, RangeTrees ranges, AssertionStoreOptions options)
{
    private readonly RecordLookup _stored = new(store);
    private readonly Dictionary<AssertionId, KnownClaim> _claims = []; // these two are looked up, never walked
    private readonly Dictionary<RecordKey, KnownAct> _acts = [];
    private readonly List<Record.Learned> _learned = [];
    private readonly List<Record.Claim> _redacted = [];
    private readonly List<Record.Claim> _dropped = [];
    private readonly OrderedBatch _batch = new();
    private readonly IdFilter _ids = new(store, options.IdFilterBytes);
    private readonly RecordChanges _changes = new();
    private readonly ByteWriter _key = new();
    private readonly ByteWriter _value = new();
    private StoreCounts _counts = new(0, 0, 0);
    private volatile ModelCatalog _models = ModelCatalog.Empty;
    private long _bodies;
    private long _total;
    private long _redactions;
    private ulong _lastDrop;

    /// <summary>The stored counts, excluding staged records. Thread-safe.</summary>
    public StoreCounts Counts => Volatile.Read(ref _counts);

    /// <summary>The Merkle trees over this node's ranges, updated with every batch.</summary>
    public RangeTrees Ranges => ranges;

    public ContestedIndex Contested { get; } = new(store);

    public PurgeRanges Unpurged { get; } = new();

    /// <summary>It changes after <see cref="Unpurged"/>. Thread-safe.</summary>
    public Removed Removed => new(Counts.Redactions, Volatile.Read(ref _lastDrop));

    /// <summary>Replaced after each redaction or drop, the only ways for a key to lose claims.</summary>
    public CrowdedKeys Crowded { get; private set; } = new();

    /// <summary>The models, excluding staged records. Thread-safe.</summary>
    public ModelCatalog Models => _models;

    public StoreLayout Layout => Arrivals.Layout;

    public bool IsEmpty => _batch.Count == 0;

    public int Bytes => _batch.Bytes;

    private StagedArrivals Arrivals => field ??= new(store, _batch);

    /// <summary>Loads the store. False if it has a format that this version does not read.</summary>
    public bool TryLoad(out byte format)
    {
        format = StoreLayout.PlainFormat;
        _value.Clear();
        if (!store.TryGet([StoreKeys.Meta], _value))
        {
            return true;
        }

        format = StoreCounts.Read(_value.Written, out var counts);
        if (counts is null)
        {
            return false;
        }

        (_counts, _bodies, _total, _redactions) = (counts, counts.Claims, counts.Records, counts.Redactions);
        using var snapshot = store.Snapshot();
        _models = _models.With(RecordLookup.Models(snapshot, []));
        _lastDrop = Removed.LastDropIn(snapshot);
        Arrivals.Layout = StoreLayout.Read(snapshot, format);
        return true;
    }

    /// <summary>Takes a step of the <see cref="LayoutMigration"/>. Nothing may be staged.</summary>
    public void Migrate() => Arrivals.Layout = LayoutMigration.Step(store, Counts, Layout, options.MigrationArrivals);

    /// <summary>Merges a record with the known state and stages the changes under this arrival number.</summary>
    public RecordOutcome Add(Record record, ulong arrival) =>
        record is Record.Claim claim ? AddClaim(claim, arrival) : AddAct(record, arrival);

    /// <summary>A record that was just added, without its content if that is redacted.</summary>
    public Record ForLog(Record added) =>
        added is Record.Claim claim && _claims[claim.Id].Claim!.Body.IsEmpty ? RecordMerge.Redacted(claim) : added;

    /// <summary>Applies everything staged, up to this LSN, in one atomic write.</summary>
    public void Apply(ulong lsn)
    {
        if (IsEmpty)
        {
            return;
        }

        var counts = new StoreCounts(_bodies, _total, _redactions);
        counts.Write(_batch, Layout);
        Arrivals.Finish();
        _batch.Sort();
        _batch.AppliedLsn = lsn;
        Contested.Write(_batch, _redacted.Concat(_dropped.Where(Contested.Lists)), () => Ranges.Write(_batch, _changes));
        Crowded = _redacted.Count + _dropped.Count == 0 ? Crowded : new();
        _redacted.ForEach(Unpurged.Add);
        _dropped.ForEach(Unpurged.Add);
        _redacted.Clear();
        _dropped.Clear();
        _models = _learned.Count == 0 ? _models : _models.With(_learned);
        _learned.Clear();
        _batch.Clear();
        _changes.Clear();
        _ids.Fill(_claims.Count, counts);
        _claims.Clear();
        _acts.Clear();
        Volatile.Write(ref _counts, counts);
    }

    /// <summary>Applies a drop in a write of its own. No step of the contested index may run meanwhile.</summary>
    public void Drop(StrayDrop drop, ulong lsn)
    {
        Apply(lsn - 1);
        using (var reader = new AssertionReader(store))
        {
            foreach (var arrivals in drop.Ids.Select(reader.ArrivalsOf))
            {
                if (arrivals.Count > 0 && arrivals.TrueForAll(arrival => arrival.Number <= drop.Through))
                {
                    Delete(arrivals);
                }
            }
        }

        _value.Clear();
        _value.UInt64(lsn);
        _batch.Put([StoreKeys.Dropped], _value.Written);
        Apply(lsn);
        Volatile.Write(ref _lastDrop, lsn);
    }

    /// <summary>Deletes the records of one claim.</summary>
    private void Delete(List<Arrival> records)
    {
        var claim = _stored.Claim(records[0].Key.Id).Claim!;
        Index(claim, present: false);
        foreach (var (arrival, key) in records)
        {
            Arrivals.Remove(arrival);
            _batch.Delete(key.Kind == RecordKind.Assertion ? StoreKeys.Id(_key, key.Id) : StoreKeys.Act(_key, key));
        }

        _total -= records.Count;
        _changes.Moved.Add(claim.Id);
        _dropped.Add(claim);
    }

    private RecordOutcome AddClaim(Record.Claim claim, ulong arrival)
    {
        var known = Find(claim.Id);
        var merged = known.Claim is null ? claim : (Record.Claim)RecordMerge.Merge(known.Claim, claim);
        var mayHaveRedactionRow = known is { HasActRows: true, IsErased: false } && !merged.Body.IsEmpty;
        var redaction = mayHaveRedactionRow ? Find(new RecordKey(claim.Id, RecordKind.Redaction)) : known.Redaction;
        if (redaction.Act is not null)
        {
            merged = RecordMerge.Redacted(merged);
        }

        if (merged.Equals(known.Claim))
        {
            return RecordOutcome.Unchanged;
        }

        Put(known.Claim, known with { Claim = merged, Arrival = arrival }, merged.Id);
        _changes.Add(known.Claim, merged, ClaimHome.Of(merged));
        return Arrive(merged, known.Arrival, arrival, known.IsErased);
    }

    private RecordOutcome AddAct(Record act, ulong arrival)
    {
        var known = Find(act.Key);
        var merged = known.Act is null ? act : RecordMerge.Merge(known.Act, act);
        if (merged.Equals(known.Act))
        {
            return RecordOutcome.Unchanged;
        }

        var now = _acts[merged.Key] = new KnownAct(merged, arrival);
        var isErasure = merged is Record.Redaction && Layout.IsCompact;
        _changes.Add(known.Act, merged, isErasure ? Erase(now, hadRedaction: known.Act is not null) : PutAct(now));
        if (merged is Record.Learned model)
        {
            _learned.Add(model);
        }

        return Arrive(merged, known.Arrival, arrival, isErasure);
    }

    /// <summary>Gives an act its own row. Returns where the records of its claim belong.</summary>
    private ClaimHome PutAct(KnownAct stored)
    {
        var act = stored.Act!;
        _value.Clear();
        RecordLookup.WriteAct(_value, act, stored.Arrival);
        _batch.Put(StoreKeys.Act(_key, act.Key), _value.Written);
        return act is Record.Learned ? ClaimHome.Everywhere : Accompany(act);
    }

    /// <summary>Drops a claim's body, and moves its id to the erased ones with the redaction.</summary>
    private ClaimHome Erase(KnownAct redaction, bool hadRedaction)
    {
        var id = redaction.Act!.Id;
        var known = Find(id);
        var claim = known.Claim is null ? null : RecordMerge.Redacted(known.Claim);
        Put(known.Claim, known with { Claim = claim, Redaction = redaction }, id);
        if (known.IsErased)
        {
            return ClaimHome.Of(claim);
        }

        _batch.Delete(StoreKeys.Id(_key, id));
        if (hadRedaction)
        {
            _batch.Delete(StoreKeys.Act(_key, redaction.Act.Key)); // The migration had not reached it.
        }

        if (claim is not null)
        {
            Arrivals.MarkErased(new(known.Arrival, claim.Key));
        }

        return ClaimHome.Of(claim);
    }

    /// <summary>Updates a claim's flags; a redaction drops its body. Returns where its records belong.</summary>
    private ClaimHome Accompany(Record act)
    {
        var redacts = act is Record.Redaction;
        if (!_claims.TryGetValue(act.Id, out var known))
        {
            if (!redacts && _stored.TryEntry(act.Id, out var entry) && entry.HasActRows && !entry.IsOnlySigned)
            {
                return ClaimHome.Of(entry);
            }

            known = _stored.Claim(act.Id);
        }

        var claim = redacts && known.Claim is not null ? RecordMerge.Redacted(known.Claim) : known.Claim;
        var hasNoOtherAct = !known.HasActRows || known.IsOnlySigned;
        var isOnlySigned = Layout.IsCompact && hasNoOtherAct && IsSignatureOfAuthor(act, claim);
        if (redacts || !known.HasActRows || known.IsOnlySigned != isOnlySigned)
        {
            Put(known.Claim, known with { Claim = claim, HasActRows = true, IsOnlySigned = isOnlySigned }, act.Id);
        }

        return ClaimHome.Of(claim);
    }

    private static bool IsSignatureOfAuthor(Record act, Record.Claim? claim) =>
        act is Record.Signature signature && claim is { Body.IsEmpty: false }
        && signature.Agent == RecordLookup.AuthorOf(claim);

    private RecordOutcome Arrive(Record record, ulong before, ulong arrival, bool isErased)
    {
        if (before != 0)
        {
            Arrivals.Remove(before);
        }
        else
        {
            _total++;
            _redactions += record is Record.Redaction ? 1 : 0;
        }

        Arrivals.Append(new(arrival, record.Key), isErased);
        return before == 0 ? RecordOutcome.Created : RecordOutcome.Changed;
    }

    private KnownClaim Find(AssertionId id) =>
        _claims.TryGetValue(id, out var staged) ? staged
        : _ids.MayContain(id) ? _stored.Claim(id)
        : default;

    private KnownAct Find(RecordKey key) =>
        _acts.TryGetValue(key, out var staged) ? staged
        : key.Kind == RecordKind.Model || _ids.MayContain(key.Id) ? _stored.Act(key)
        : default;

    private void Put(Record.Claim? old, KnownClaim now, AssertionId id)
    {
        var hasOtherRecords = old is not null || now.HasActRows || now.IsErased;
        if (hasOtherRecords && !ClaimHome.Of(old).Is(ClaimHome.Of(now.Claim)))
        {
            _changes.Moved.Add(id);
        }

        if (old is { Body.IsEmpty: false } && now.Claim is { Body.IsEmpty: true })
        {
            _redacted.Add(old);
        }

        if (now.Claim is null || !now.Claim.Equals(old))
        {
            Index(old, present: false);
            Index(now.Claim, present: true);
        }

        if (now.Claim is { Body.IsEmpty: false } claim)
        {
            _value.Clear();
            RecordLookup.WriteClaim(_value, now);
            _batch.Put(Place(claim), _value.Written);
        }

        _value.Clear();
        IdEntry.Write(_value, now);
        _batch.Put(StoreKeys.Id(_key, id, now.IsErased), _value.Written);
        _ids.Add(id);
        _claims[id] = now;
    }

    /// <summary>Updates the counts and links of a claim with a body, and deletes its position on removal.</summary>
    private void Index(Record.Claim? claim, bool present)
    {
        if (claim is null || claim.Body.IsEmpty)
        {
            return;
        }

        _bodies += present ? 1 : -1;
        if (!present)
        {
            _batch.Delete(Place(claim));
        }

        if (AssertionCodec.IsUpdate(claim.Body.Span))
        {
            IndexUpdate(claim, present);
        }

        var fields = ClaimFields.Read(claim.Body.Span);
        for (var i = 0; i < fields.ParentCount; i++)
        {
            var link = StoreKeys.Link(_key, fields.ParentId(i), claim.Id);
            if (present)
            {
                _batch.Put(link, [fields.ParentKind(i)]);
            }
            else
            {
                _batch.Delete(link);
            }
        }
    }

    private void IndexUpdate(Record.Claim update, bool present)
    {
        if (!present)
        {
            _batch.Delete(StoreKeys.Update(_key, update));
            return;
        }

        _value.Clear();
        update.Ingested.Write(_value);
        _batch.Put(StoreKeys.Update(_key, update), _value.Written);
    }

    private ReadOnlySpan<byte> Place(Record.Claim claim)
    {
        var fields = ClaimFields.Read(claim.Body.Span);
        var time = StoreKeys.PlaceTime(claim.Ingested, AssertionCodec.IsUpdate(claim.Body.Span));
        return StoreKeys.Claim(_key, fields.Subject, fields.Predicate, time, claim.Id);
    }
}
