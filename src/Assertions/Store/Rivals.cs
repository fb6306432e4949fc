using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>Finds the records of a client's write that stored ones beat by a later time from another node.</summary>
/// <remarks>Any thread may ask. A table of the latest times by hash spares nearly all reads of the store.</remarks>
internal sealed class Rivals(IOrderedStore store)
{
    /// <summary>Older records are repaired or imported, and no client waits for their order.</summary>
    private const long RecentMs = 60_000;

    private readonly ulong[] _latest = new ulong[1 << 16];

    /// <summary>Records that an earlier process has stored may have any packed time up to this one.</summary>
    public ulong UnknownThrough { get; set; }

    /// <summary>The time by which a record is ordered against its rivals; null if it has none.</summary>
    public static HybridTime? TimeOf(Record record) => record switch
    {
        Record.Claim { Body.IsEmpty: false } claim => claim.Ingested,
        Record.Vote vote => vote.At,
        Record.LifecycleEvent step => step.At,
        _ => null,
    };

    /// <summary>The store's writer calls it before the record is visible.</summary>
    public void Note(Record record)
    {
        if (TimeOf(record) is { } at)
        {
            ref var latest = ref LatestOf(record);
            Volatile.Write(ref latest, Math.Max(latest, at.Packed));
        }
    }

    /// <summary>By the index of each beaten record, the packed time of its latest rival.</summary>
    public Dictionary<int, ulong> Of(IReadOnlyList<Record> records, long nowMs)
    {
        Dictionary<int, ulong> overtaken = [];
        var doubtful = Enumerable.Range(0, records.Count).Where(i => MayBeBeaten(records[i], nowMs)).ToList();
        if (doubtful.Count == 0)
        {
            return overtaken;
        }

        using var snapshot = store.Snapshot();
        using var search = new Search(snapshot);
        foreach (var i in doubtful)
        {
            if (search.LatestRivalOf(records[i]) is var rival && rival > TimeOf(records[i]))
            {
                overtaken[i] = rival.Packed;
            }
        }

        return overtaken;
    }

    /// <summary>The same for all rivals.</summary>
    private static ulong HashOf(Record record)
    {
        if (record is not Record.Claim claim)
        {
            return (uint)record.Id.GetHashCode();
        }

        var fields = ClaimFields.Read(claim.Body.Span);
        return (Hash64.Of(fields.Subject) * 31) + Hash64.Of(fields.Predicate);
    }

    private ref ulong LatestOf(Record record) => ref _latest[(ushort)HashOf(record)];

    /// <summary>An equal packed time may be the record's own, or a rival's that wins by its node's id.</summary>
    private bool MayBeBeaten(Record record, long nowMs) => TimeOf(record) is { } at && at.PhysicalMs >= nowMs - RecentMs
        && Math.Max(UnknownThrough, Volatile.Read(ref LatestOf(record))) >= at.Packed;

    private sealed class Search(OrderedSnapshot snapshot) : IDisposable
    {
        private readonly OrderedCursor _claims = snapshot.Scan([StoreKeys.Subjects], [StoreKeys.Subjects + 1]);
        private readonly RecordLookup _acts = new(snapshot);
        private readonly ByteWriter _key = new();

        /// <summary>A write's claims come in the order of time, so a key's first finds the rivals of all.</summary>
        private readonly Dictionary<(ulong Key, NodeId Node), HybridTime> _found = [];

        public HybridTime LatestRivalOf(Record record)
        {
            if (record is not Record.Claim claim)
            {
                var stored = _acts.Act(record.Key).Act is { } act ? TimeOf(act)!.Value : default;
                return stored.Node == TimeOf(record)!.Value.Node ? default : stored;
            }

            var key = (HashOf(claim), claim.Ingested.Node);
            if (!_found.TryGetValue(key, out var latest))
            {
                var (plain, update) = (LatestAfter(claim, amongUpdates: false), LatestAfter(claim, amongUpdates: true));
                _found[key] = latest = plain > update ? plain : update;
            }

            return latest;
        }

        public void Dispose() => _claims.Dispose();

        private HybridTime LatestAfter(Record.Claim claim, bool amongUpdates)
        {
            var fields = ClaimFields.Read(claim.Body.Span);
            var latest = default(HybridTime);
            var time = StoreKeys.PlaceTime(claim.Ingested, amongUpdates);
            var place = StoreKeys.Claim(_key, fields.Subject, fields.Predicate, time, claim.Id);
            _claims.Seek(place);
            while (_claims.MoveNext() && _claims.Key.StartsWith(place[..^(StoreKeys.SubjectTail - 1)])
                && StoreKeys.PlaceMs(_claims.Key) >= StoreKeys.UpdateOffsetMs == amongUpdates)
            {
                var (at, _) = RecordLookup.ReadPlace(_claims.Key, _claims.Value);
                latest = at.Node == claim.Ingested.Node ? latest : at;
            }

            return latest;
        }
    }
}
