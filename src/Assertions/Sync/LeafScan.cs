using System.Buffers.Binary;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Sync;

/// <summary>Lists the records in leaves of a range's tree, from a snapshot: a leaf is the assertions whose ids begin with its number, which are neighbours in the store.</summary>
/// <param name="store">Where they are.</param>
/// <param name="map">Whose shards count.</param>
/// <param name="range">Null: assertions without a body, and models.</param>
internal sealed class LeafScan(IOrderedStore store, MetaRange map, RangeDescriptor? range) : IDisposable
{
    private readonly OrderedSnapshot _snapshot = store.Snapshot();
    private readonly RecordDigests _digests = new();
    private RecordLookup? _lookup;
    private OrderedCursor? _models;
    private ActWalk? _acts;

    /// <summary>The records of a leaf by their short digests.</summary>
    public List<LeafRecord> List(ushort leaf)
    {
        var found = new List<LeafRecord>();
        using var ids = new IdWalk(_snapshot, [(byte)(leaf >> 8), (byte)leaf], range is null, isPrefix: true);
        while (ids.MoveNext())
        {
            var id = ids.Id;
            var entry = ids.Entry;
            if (!Contains(ClaimHome.Of(entry)))
            {
                continue;
            }

            var digest = _digests.OfClaim(id, entry.Ingested, !entry.Names.IsEmpty);
            found.Add(new(digest.Short, new RecordKey(id, RecordKind.Assertion), entry.Arrival));
            ListActs(id, entry, found);
        }

        if (range is null)
        {
            ListModels(leaf, found);
        }

        return found;
    }

    /// <summary>A record in its canonical bytes; null if there is none.</summary>
    public byte[]? Read(RecordKey key)
    {
        _lookup ??= new RecordLookup(_snapshot);
        var record = key.Kind == RecordKind.Assertion ? _lookup.Claim(key.Id).Claim : _lookup.Act(key).Act;
        return record is null ? null : RecordCodec.Encode(record);
    }

    public void Dispose()
    {
        _models?.Dispose();
        _acts?.Dispose();
        _snapshot.Dispose();
    }

    private void ListActs(AssertionId id, IdEntry entry, List<LeafRecord> found)
    {
        _acts ??= new ActWalk(_snapshot);
        _acts.Begin(id, entry.HasActRows, entry.RedactionState);
        while (_acts.MoveNext())
        {
            var key = new ByteReader(_acts.Key);
            var digest = _digests.OfAct(_acts.Key, _acts.State);
            found.Add(new(digest.Short, RecordKey.Read(ref key), _acts.Arrival ?? entry.RedactionArrival));
        }
    }

    private void ListModels(ushort leaf, List<LeafRecord> found)
    {
        ReadOnlySpan<byte> prefix = [StoreKeys.Models, (byte)(leaf >> 8), (byte)leaf];
        _models ??= _snapshot.Scan([StoreKeys.Models], [StoreKeys.Models + 1]);
        _models.Seek(prefix);
        while (_models.MoveNext() && _models.Key.StartsWith(prefix))
        {
            var model = RecordLookup.ReadModel(_models);
            found.Add(new(_digests.Of(model).Short, model.Key, BinaryPrimitives.ReadUInt64LittleEndian(_models.Value)));
        }
    }

    private bool Contains(ClaimHome home) => home.IsKnown
        && (range is null ? home.Subject.IsEmpty
            : !home.Subject.IsEmpty && range.Contains(home.Subject) && SubjectShard.Of(home.Subject, map.ShardCount) == range.Shard);
}
