using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Sync;

/// <summary>Counts the records of ranges by walks over a snapshot: what commits would have counted, had they all come after it.</summary>
internal sealed class RangeScan(OrderedSnapshot snapshot, MetaRange map, CancellationToken stop) : IDisposable
{
    private readonly RecordDigests _digests = new();
    private readonly ActWalk _acts = new(snapshot);

    /// <summary>Counts into empty trees, by the id of their range.</summary>
    public void Run(Dictionary<ulong, RangeTree> trees)
    {
        if (trees.TryGetValue(RangeTrees.Bodiless.Id, out var bodiless))
        {
            CountBodiless(bodiless);
        }

        byte[]? start = null, end = [];
        foreach (var range in map.Ranges.Where(range => trees.ContainsKey(range.Id)))
        {
            start = start is null || range.Start.Span.SequenceCompareTo(start) < 0 ? range.Start.ToArray() : start;
            end = range.End.IsEmpty || end is null ? null : range.End.Span.SequenceCompareTo(end) > 0 ? range.End.ToArray() : end;
        }

        if (start is not null)
        {
            using var claims = snapshot.Scan([StoreKeys.Subjects, .. start], end is null ? [StoreKeys.Subjects + 1] : [StoreKeys.Subjects, .. end]);
            CountClaims(claims, trees);
        }
    }

    public void Dispose() => _acts.Dispose();

    private void CountClaims(OrderedCursor claims, Dictionary<ulong, RangeTree> trees)
    {
        var last = new ByteWriter(); // the subject whose tree is known
        RangeTree? tree = null;
        while (claims.MoveNext())
        {
            stop.ThrowIfCancellationRequested();
            var subject = claims.Key[1..];
            subject = subject[..subject.IndexOf((byte)0)];
            if (!subject.SequenceEqual(last.Written))
            {
                last.Clear();
                last.Raw(subject);
                tree = map.Find(subject) is { } range ? trees.GetValueOrDefault(range.Id) : null;
            }

            if (tree is not null)
            {
                var (at, id) = RecordLookup.ReadPlace(claims.Key, claims.Value);
                tree.Add(id, _digests.OfClaim(id, at, hasBody: true), subject, RecordDigests.SizeOf(RecordKind.Assertion, RecordLookup.BodyLengthOf(claims.Value)));
                _acts.Begin(id, RecordLookup.HasActs(claims.Value));
                CountActs(id, subject, tree);
            }
        }
    }

    /// <summary>They stand in no index of their own, as there are few; what is read per claim is short.</summary>
    private void CountBodiless(RangeTree tree)
    {
        foreach (var model in RecordLookup.Models(snapshot, []))
        {
            tree.Add(model.Id, _digests.Of(model), [], RecordDigests.SizeOf(model));
        }

        using var ids = new IdWalk(snapshot, [], withErased: true);
        while (ids.MoveNext())
        {
            stop.ThrowIfCancellationRequested();
            if (ids.Entry is var entry && ClaimHome.Of(entry) is { IsKnown: true, Subject.IsEmpty: true })
            {
                var id = ids.Id;
                tree.Add(id, _digests.OfClaim(id, entry.Ingested, hasBody: false), [], RecordDigests.SizeOf(RecordKind.Assertion));
                _acts.Begin(id, entry.HasActRows, entry.RedactionState);
                CountActs(id, [], tree);
            }
        }
    }

    private void CountActs(AssertionId id, ReadOnlySpan<byte> subject, RangeTree tree)
    {
        while (_acts.MoveNext())
        {
            tree.Add(id, _digests.OfAct(_acts.Key, _acts.State), subject, RecordDigests.SizeOf(_acts.Kind));
        }
    }
}
