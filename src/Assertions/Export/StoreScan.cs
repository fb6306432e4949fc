using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Export;

/// <summary>Reads one page of everything that a node stores, whoever owns it.</summary>
/// <remarks>A position is the claim's key in the store; that of an act has its kind and agent appended.</remarks>
internal sealed class StoreScan(OrderedSnapshot snapshot, ScanRequest request) : IDisposable
{
    /// <summary>In front of a model's id, so that models come after all other records.</summary>
    private static readonly byte[] BehindIds = [.. Enumerable.Repeat(byte.MaxValue, AssertionId.Size + 1)];

    private readonly ScanPage.Writer _page = new(request.Bytes);
    private readonly ActWalk _acts = new(snapshot);
    private readonly ByteWriter _position = new();

    /// <summary>A body of empty fields, for where only its presence matters. The id is the real body's hash.</summary>
    public static ReadOnlyMemory<byte> Outline { get; } = (byte[])[AssertionCodec.Version, .. new byte[14]];

    public ReadOnlyMemory<byte> Read() => request.Kind == ScanKind.Subjects ? BySubject() : ById();

    public void Dispose() => _acts.Dispose();

    private ReadOnlyMemory<byte> BySubject()
    {
        // The position may be that of an act, so the scan begins at its claim.
        var after = request.After.Span;
        var subjectEnd = after.IndexOf((byte)0) + 1;
        var claimEnd = subjectEnd + after[subjectEnd..].IndexOf((byte)0) + StoreKeys.SubjectTail;
        using var claims = snapshot.Scan(
            [StoreKeys.Subjects, .. after[..Math.Min(claimEnd, after.Length)]], [StoreKeys.Subjects + 1]);
        while (claims.MoveNext())
        {
            // A claim moves back among its competitors when an earlier acceptance arrives. A page that ended
            // between them could miss it.
            var key = claims.Key[1..];
            if (_page.IsOverfull || (_page.IsFull && !_position.Written.StartsWith(key[..^(StoreKeys.SubjectTail - 1)])))
            {
                return _page.End(_position.Written, hasMore: true);
            }

            var claim = RecordLookup.ReadClaim(claims.Key, claims.Value, out var hasActs);
            _acts.Begin(claim.Id, hasActs);
            if (!TryAdd(key, claim, ClaimEntry.SubjectOf(claim)))
            {
                return _page.End(_position.Written, hasMore: true);
            }
        }

        return _page.End([], hasMore: false);
    }

    private ReadOnlyMemory<byte> ById()
    {
        var after = request.After.Span;
        using var ids = new IdWalk(snapshot, after[..Math.Min(AssertionId.Size, after.Length)], withErased: true);
        for (var skipped = 0; ids.MoveNext();)
        {
            var id = ids.Id;
            var entry = ids.Entry;
            var hasBody = !entry.Names.IsEmpty;
            if (hasBody && request.Kind == ScanKind.Subjectless)
            {
                if (++skipped > (request.Bytes / 4) + 1)
                {
                    return _page.End(ids.Key, hasMore: true);
                }

                continue;
            }

            var claim = entry.Arrival == 0 ? null : new Record.Claim(id, entry.Ingested, hasBody ? Outline : default);
            _acts.Begin(id, entry.HasActRows, entry.RedactionState);
            if (_page.IsFull || !TryAdd(ids.Key, claim, subject: default))
            {
                return _page.End(_position.Written, hasMore: true);
            }
        }

        return Models();
    }

    private ReadOnlyMemory<byte> Models()
    {
        var after = request.After.Span;
        var from = after.StartsWith(BehindIds) ? after[BehindIds.Length..].ToArray() : [];
        foreach (var model in RecordLookup.Models(snapshot, from))
        {
            if (_page.IsFull)
            {
                return _page.End(_position.Written, hasMore: true);
            }

            if (MoveTo(BehindIds, model.Id.ToArray()))
            {
                _page.Add(_position.Written, new ClaimEntry(model, default));
            }
        }

        return _page.End([], hasMore: false);
    }

    /// <summary>Adds a claim and the acts whose walk has begun; false if the page ends among them.</summary>
    private bool TryAdd(ReadOnlySpan<byte> key, Record.Claim? claim, ReadOnlyMemory<byte> subject)
    {
        if (claim is not null && MoveTo(key, []))
        {
            _page.Add(_position.Written, new ClaimEntry(claim, subject));
        }

        while (_acts.MoveNext())
        {
            if (_page.IsOverfull)
            {
                return false;
            }

            if (MoveTo(key, _acts.Key[AssertionId.Size..]))
            {
                var reader = new ByteReader(_acts.Key);
                var act = RecordKey.Read(ref reader);
                var record = RecordCodec.TryReadState(act, _acts.State.ToArray()) ?? throw RecordLookup.Damaged(act);
                _page.Add(_position.Written, new ClaimEntry(record, subject));
            }
        }

        return true;
    }

    /// <summary>False if an earlier page had this position.</summary>
    private bool MoveTo(ReadOnlySpan<byte> claim, ReadOnlySpan<byte> act)
    {
        _position.Clear();
        _position.Raw(claim);
        _position.Raw(act);
        return _position.Written.SequenceCompareTo(request.After.Span) > 0;
    }
}
