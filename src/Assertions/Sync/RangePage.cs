using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Sync;

/// <summary>Reads one page of a range's claims in the order of their subjects, each followed by the acts on
/// it.</summary>
internal sealed class RangePage(OrderedSnapshot snapshot, RangeDescriptor range, int shardCount) : IDisposable
{
    /// <summary>A page is stored in one commit, which holds up the receiver's other writes.</summary>
    public const int MaxRecords = 2048;

    /// <summary>Bounds the time for a page among the claims of other shards.</summary>
    private const int MaxSteps = 256 << 10;

    /// <summary>So many steps over another shard's subject cost as much as a seek behind it.</summary>
    private const int StepsPerSeek = 8;

    private readonly ActWalk _acts = new(snapshot);
    private readonly ByteWriter _subject = new();
    private readonly ByteWriter _key = new();
    private readonly List<ReadOnlyMemory<byte>> _records = [];
    private int _bytes;

    /// <param name="from">A key of the index of subjects, or empty. Any bytes will do.</param>
    public SyncAnswer.Scanned Read(ReadOnlySpan<byte> from)
    {
        byte[] start = [StoreKeys.Subjects, .. range.Start.Span];
        byte[] end = range.End.IsEmpty ? [StoreKeys.Subjects + 1] : [StoreKeys.Subjects, .. range.End.Span];
        if (from.SequenceCompareTo(end) >= 0)
        {
            return new SyncAnswer.Scanned([], default);
        }

        using var claims = snapshot.Scan(from.SequenceCompareTo(start) > 0 ? from : start, end);
        var (isOwn, skipped) = (false, 0);
        for (var steps = 0; claims.MoveNext(); steps++)
        {
            if (steps == MaxSteps || _records.Count >= MaxRecords || _bytes >= SyncLimits.AnswerBytes)
            {
                return new SyncAnswer.Scanned(_records, claims.Key.ToArray());
            }

            var subject = claims.Key[1..claims.Key.IndexOf((byte)0)];
            if (!subject.SequenceEqual(_subject.Written))
            {
                _subject.Clear();
                _subject.Raw(subject);
                (isOwn, skipped) = (range.Contains(subject) && SubjectShard.Of(subject, shardCount) == range.Shard, 0);
            }

            if (isOwn)
            {
                AddClaim(claims);
            }
            else if (++skipped == StepsPerSeek
                && StoreKeys.PathStart(_key, _subject.Written, 1).SequenceCompareTo(end) < 0)
            {
                claims.Seek(_key.Written);
            }
        }

        return new SyncAnswer.Scanned(_records, default);
    }

    public void Dispose() => _acts.Dispose();

    private void AddClaim(OrderedCursor claims)
    {
        var claim = RecordLookup.ReadClaim(claims.Key, claims.Value, out var hasActs);
        _key.Clear();
        RecordCodec.Write(_key, claim);
        Add(_key.ToArray());
        if (hasActs)
        {
            AddActs(claim.Id);
        }
    }

    /// <summary>Acts that no longer fit into the message are left to the comparison that follows the scan.</summary>
    private void AddActs(AssertionId id)
    {
        _acts.Begin(id, hasRows: true);
        while (_bytes < SyncLimits.AnswerBytes && _records.Count < SyncLimits.RecordsPerRequest && _acts.MoveNext())
        {
            Add([.. _acts.Key, .. _acts.State]);
        }
    }

    private void Add(byte[] record)
    {
        _records.Add(record);
        _bytes += record.Length;
    }
}
