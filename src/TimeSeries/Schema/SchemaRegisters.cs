using System.Collections.Immutable;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;

namespace Trefoil.TimeSeries.Schema;

/// <summary>What came of a record.</summary>
/// <param name="IsNews">It was taken.</param>
/// <param name="Newer">What is known here and counts instead; null if the record was taken, known, or so old that it is forgotten.</param>
internal readonly record struct SchemaMerge(bool IsNews, SchemaRecord? Newer);

/// <summary>What this node knows of all that nodes must agree on: databases, retention policies, types of fields, and what was dropped.</summary>
/// <remarks>
/// A set of records that converges (a state-based CRDT; Shapiro et al. 2011): nodes that have had the same records, in any order and any number of
/// times, hold the same. A cluster with Raft puts only committed records into it. One owner.
/// </remarks>
internal sealed class SchemaRegisters
{
    /// <summary>An older drop is forgotten. From feature level 5, every member must have confirmed it first.</summary>
    public const int KeptDays = 10;

    /// <summary>The oldest drops beyond this number are forgotten, on the same condition.</summary>
    public const int MaxDrops = 10_000;

    private const long DayMs = 24 * 3_600_000;
    private readonly RecordTable _records = new();
    private readonly SortedSet<(HybridTime At, SchemaKey Key)> _drops = [];
    private readonly SortedSet<SchemaKey> _unsaved = [];
    private readonly ByteWriter _bytes = new();
    private readonly SortedKeys _keys = new();
    private PackedMap? _leaves; // each record's leaf and key, once somebody has asked
    private volatile ImmutableSortedDictionary<SchemaKey, SchemaRecord.KeepQuery> _queries =
        ImmutableSortedDictionary<SchemaKey, SchemaRecord.KeepQuery>.Empty;
    private long _forgottenMs;

    /// <summary>Digests of all records: equal roots, equal registers.</summary>
    public DigestTree Digests { get; } = new();

    /// <summary>All records, in one order on all nodes.</summary>
    public IEnumerable<SchemaRecord> Records => _records.All;

    /// <summary>Null below feature level 5, where drops are forgotten by their age and number alone.</summary>
    internal SchemaPosition? Position { get; private set; }

    /// <summary>The continuous queries. Unlike the rest, any thread may read them.</summary>
    internal IEnumerable<SchemaRecord.KeepQuery> Queries => _queries.Values;

    /// <summary>The latest drop; points that were written later are under none.</summary>
    internal HybridTime LastDrop => _drops.Count > 0 ? _drops.Max.At : default;

    /// <summary>What was dropped in a database at a <see cref="HybridTime.Packed"/> or later, the latest first.</summary>
    internal IEnumerable<SchemaRecord> DropsFrom(string database, ulong packed) =>
        _drops.Reverse().TakeWhile(drop => drop.At.Packed >= packed).Where(drop => drop.Key.Database == database)
            .Select(drop => Find(drop.Key)!).Where(drop => !drop.IsOfQuery);

    /// <summary>What has changed since the last <see cref="Saved"/>: registers, and what they hold now.</summary>
    internal IEnumerable<(SchemaKey Key, SchemaRecord? Record)> Unsaved => _unsaved.Select(key => (key, Find(key)));

    /// <summary>About the memory that the records take. Any thread.</summary>
    internal long Bytes { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>The records of a leaf of <see cref="Digests"/> in order, and as what it lists them.</summary>
    /// <remarks>Only nodes that differ ask, so the leaves are listed from the first question on.</remarks>
    internal IEnumerable<(ulong Digest, SchemaRecord Record)> InLeaf(ushort leaf)
    {
        if (_leaves is null)
        {
            _leaves = new(valueBytes: 0);
            foreach (var record in Records)
            {
                _leaves.Add(PlaceOf(DigestOf(record), SchemaKey.Of(record)), []);
            }
        }

        return _leaves.From(BitConverter.GetBytes(leaf))
            .Select(entry => Find(_keys.Read(entry.Key.Span[sizeof(ushort)..]))!)
            .Select(record => (DigestOf(record).Short, record));
    }

    /// <summary>The records of a database, in order.</summary>
    public IEnumerable<SchemaRecord> Of(string database) => _records.Of(database);

    /// <summary>Whether both have been in one cluster, as a record with the same time and origin shows.</summary>
    public bool SharesRecordWith(SchemaRegisters other) =>
        Records.Any(record => other.Find(SchemaKey.Of(record)) == record);

    /// <summary>Takes a record in, if it counts.</summary>
    public SchemaMerge Merge(SchemaRecord record)
    {
        var key = SchemaKey.Of(record);
        var known = Find(key);
        if (known == record || (record.IsDrop && IsForgotten(record.At)))
        {
            return default;
        }

        if (known is not null && SchemaRules.Counts(known, record))
        {
            return new SchemaMerge(false, known);
        }

        if (DropsOver(record).FirstOrDefault(drop => SchemaRules.Ends(drop, record)) is { } end)
        {
            return new SchemaMerge(false, end);
        }

        Put(key, known, record);
        if (record.IsDrop && record is not SchemaRecord.DeletePoints)
        {
            var candidates = _records.Of(record.Database, (record as SchemaRecord.DropMeasurement)?.Measurement);
            foreach (var ended in candidates.Where(other => SchemaRules.Ends(record, other)).ToList())
            {
                Put(SchemaKey.Of(ended), ended, null);
            }
        }

        while (Position is null && _drops.Count > MaxDrops)
        {
            Forget(_drops.Min.Key);
        }

        return new SchemaMerge(true, null);
    }

    /// <summary>What <see cref="SchemaRecord.KeepField.Since"/> is for a field of this measurement that is registered now.</summary>
    public ulong SinceOf(string database, string policy, string measurement) =>
        DropsOver(database, policy, measurement).Select(drop => drop.At.Packed).Append(Position?.Confirmed ?? 0).Max();

    /// <summary>Lets go of drops that are older than <see cref="KeptDays"/>, and takes no more of these.</summary>
    /// <param name="nowMs">Milliseconds since 1970.</param>
    public void Forget(long nowMs)
    {
        _forgottenMs = Math.Max(_forgottenMs, nowMs - (KeptDays * DayMs));
        while (Position is null && _drops.Count > 0 && _drops.Min.At.PhysicalMs < _forgottenMs)
        {
            Forget(_drops.Min.Key);
        }
    }

    /// <summary>The time of the newest drop that is too old or beyond <paramref name="kept"/>; 0 if none is.</summary>
    internal ulong LastOverdue(long nowMs, int kept) => _drops
        .TakeWhile((drop, i) => i < _drops.Count - kept || drop.At.PhysicalMs < nowMs - (KeptDays * DayMs))
        .LastOrDefault().At.Packed;

    /// <summary>Takes a new position, and forgets the drops up to its horizon.</summary>
    internal void Advance(SchemaPosition position)
    {
        Position = position;
        while (_drops.Count > 0 && _drops.Min.At.Packed <= position.Horizon)
        {
            Forget(_drops.Min.Key);
        }
    }

    /// <summary>The records that a new one must be later than: the one in its place, and the drops over it.</summary>
    internal IEnumerable<SchemaRecord> Outranked(SchemaRecord record) =>
        DropsOver(record).Append(Find(SchemaKey.Of(record))).OfType<SchemaRecord>();

    /// <summary>Everything is saved, or was loaded.</summary>
    internal void Saved() => _unsaved.Clear();

    private bool IsForgotten(HybridTime drop) =>
        Position is null && (drop.PhysicalMs < _forgottenMs || (_drops.Count == MaxDrops && drop < _drops.Min.At));

    private void Forget(SchemaKey drop) => Put(drop, Find(drop), null);

    private SchemaRecord? Find(SchemaKey key) => _records.Find(key);

    /// <summary>The drops that may end a record.</summary>
    private IEnumerable<SchemaRecord> DropsOver(SchemaRecord record) => record switch
    {
        SchemaRecord.KeepPolicy keep => DropsOver(record.Database, keep.Settings.Name),
        SchemaRecord.KeepField keep => DropsOver(record.Database, keep.Policy, keep.Measurement),
        SchemaRecord.KeepQuery => DropsOver(record.Database)
            .Append(Find(SchemaKey.Of(record) with { Kind = SchemaKind.DropQuery })).OfType<SchemaRecord>(),
        _ => DropsOver(record.Database),
    };

    private IEnumerable<SchemaRecord> DropsOver(string database, string? policy = null, string? measurement = null)
    {
        SchemaKey?[] keys =
        [
            new(database, SchemaKind.DropDatabase, "", "", "", default),
            policy is null ? null : new(database, SchemaKind.DropPolicy, policy, "", "", default),
            measurement is null ? null : new(database, SchemaKind.DropMeasurement, "", measurement, "", default),
        ];
        return keys.OfType<SchemaKey>().Select(Find).OfType<SchemaRecord>();
    }

    /// <summary>Puts one record in the place of another; null is none.</summary>
    private void Put(SchemaKey key, SchemaRecord? before, SchemaRecord? after)
    {
        _unsaved.Add(key);
        if (key.Kind == SchemaKind.KeepQuery)
        {
            _queries = after is SchemaRecord.KeepQuery query ? _queries.SetItem(key, query) : _queries.Remove(key);
        }

        if (before is not null)
        {
            var digest = DigestOf(before);
            Digests.Remove(LeafOf(digest), digest);
            _leaves?.Remove(PlaceOf(digest, key));
            _records.Remove(key);
            _drops.Remove((before.At, key));
        }

        if (after is not null)
        {
            var digest = DigestOf(after);
            Digests.Add(LeafOf(digest), digest);
            _leaves?.Add(PlaceOf(digest, key), []);
            _records.Add(key, after);
        }

        if (after is { IsDrop: true })
        {
            _drops.Add((after.At, key));
        }

        Bytes = _records.Bytes + (_leaves?.Bytes ?? 0);
    }

    private byte[] PlaceOf(SetDigest digest, SchemaKey key) =>
        [.. BitConverter.GetBytes(LeafOf(digest)), .. _keys.Of(key)];

    private SetDigest DigestOf(SchemaRecord record)
    {
        _bytes.Clear();
        SchemaCodec.Write(_bytes, record);
        return SetDigest.Of(_bytes.Written);
    }

    /// <summary>Any bits of the digest but those that a leaf lists.</summary>
    private static ushort LeafOf(SetDigest digest) => (ushort)digest.B;
}
