using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Store;

/// <summary>Reads the claims of one subject and predicate within a page's limits and scope. It is used once.</summary>
/// <remarks>Plain claims, which are not updates, come from the index of subjects. Within a scope, each author's current
/// update comes from the index of updates, so replaced updates cost nothing.</remarks>
internal sealed class KeyRead(AssertionReader reader, ClaimKey key, PageLimits limits, CancellationToken ended)
{
    private readonly List<ClaimState> _claims = [];
    private readonly Updates _updates = new();
    private readonly byte[] _names = ContestedKeys.NamesOf(key);

    /// <summary>The size of the claims that were read.</summary>
    public long Bytes { get; private set; }

    private bool IsFull => _claims.Count >= limits.Claims || Bytes >= limits.Bytes;

    private ClaimScope Scope => limits.Scope!;

    /// <summary>Reads from the key's first claim, and leaves the cursor at the next key, if there is one.</summary>
    public KeyCandidates Read(OrderedCursor cursor, CrowdedKeys? crowded, out bool hasNext)
    {
        crowded = limits.Scope is { Settles: not null, AsOfMs: null } ? crowded : null;
        var wasCrowded = crowded?.Contains(_names, limits) == true;
        var endMs = limits.Scope?.EndMs ?? long.MaxValue;
        for (hasNext = true; hasNext && IsAtKey(cursor); hasNext = cursor.MoveNext())
        {
            var isWanted = StoreKeys.PlaceMs(cursor.Key) < endMs;
            if (isWanted && !IsFull && !wasCrowded)
            {
                Add(reader.State(cursor));
                continue;
            }

            if (isWanted && !wasCrowded)
            {
                crowded?.Add(_names, limits);
            }

            cursor.Seek([StoreKeys.Subjects, .. _names, 1]);
            hasNext = cursor.MoveNext();
            return !isWanted && TryAddUpdates() ? Result(isComplete: true) : ReadCrowded();
        }

        return Result(isComplete: true);
    }

    /// <summary>Whether its author's current update replaces a stored claim.</summary>
    public static bool IsReplaced(AssertionReader reader, ClaimState claim)
    {
        var (names, updates) =
            (ContestedKeys.NamesOf(new(claim.Assertion.Subject, claim.Assertion.Predicate)), new Updates());
        byte[] start = [StoreKeys.Updates, .. names, 0, .. new byte[AgentKey.Size]];
        claim.Assertion.Agent.Write(start.AsSpan(^AgentKey.Size));
        using var cursor = reader.Pairs.Scan(start, [.. start, byte.MaxValue]);
        while (cursor.MoveNext())
        {
            if (reader.State(AssertionId.Read(cursor.Key[^AssertionId.Size..])) is { } update && updates.TryAdd(update))
            {
                return updates.Replace(claim);
            }
        }

        return false;
    }

    /// <summary>There are too many plain claims, but most may be replaced, or older than one that settles the
    /// query.</summary>
    private KeyCandidates ReadCrowded()
    {
        if (limits.Scope is null || (Scope.Settles is null && !HasUpdates()))
        {
            return Result(isComplete: false);
        }

        _claims.Clear();
        Bytes = 0;
        var isComplete = TryAddUpdates() && TryAddLatestPlainClaims();
        _claims.Sort(ClaimState.Compare);
        return Result(isComplete) with { IsLatestOnly = Scope.Settles is not null };
    }

    private bool IsAtKey(OrderedCursor cursor) => cursor.Key[1..^StoreKeys.SubjectTail].SequenceEqual(_names);

    private OrderedCursor ScanUpdates() =>
        reader.Pairs.Scan([StoreKeys.Updates, .. _names, 0], [StoreKeys.Updates, .. _names, 1]);

    private bool HasUpdates()
    {
        using var cursor = ScanUpdates();
        return cursor.MoveNext();
    }

    /// <summary>Adds each author's current update, and the retracted ones after it. False if they are too
    /// many.</summary>
    private bool TryAddUpdates()
    {
        using var cursor = ScanUpdates();
        while (cursor.MoveNext())
        {
            ended.ThrowIfCancellationRequested();
            var accepted = new ByteReader(cursor.Value);
            if (HybridTime.Read(ref accepted).PhysicalMs >= Scope.EndMs)
            {
                continue;
            }

            if (IsFull)
            {
                return false;
            }

            var id = AssertionId.Read(cursor.Key[^AssertionId.Size..]);
            var update = reader.State(id) ?? throw RecordLookup.Damaged(new(id, RecordKind.Assertion));
            Add(update);
            if (_updates.TryAdd(Scope.Then(update)))
            {
                cursor.Seek([.. cursor.Key[..^(sizeof(long) + AssertionId.Size)], byte.MaxValue]);
            }
        }

        _claims.RemoveAll(_updates.Replace);
        return true;
    }

    /// <summary>Walks backwards until no earlier claim can matter. False if that takes too many.</summary>
    private bool TryAddLatestPlainClaims()
    {
        var settledAt = _claims.Where(Settles).Select(claim => claim.Ingested).DefaultIfEmpty().Max();
        var end = StoreKeys.Claim(new ByteWriter(), _names, new HybridTime(Scope.EndMs, 0, default), default);
        using var cursor = reader.Pairs.Scan([StoreKeys.Subjects, .. _names, 0], end, reverse: true);
        while (cursor.MoveNext() && RecordLookup.ReadPlace(cursor.Key, cursor.Value).At is var at && at >= settledAt)
        {
            ended.ThrowIfCancellationRequested();
            if (_updates.Replace(RecordLookup.AuthorOf(cursor.Value), at) || reader.State(cursor) is not { } claim)
            {
                continue;
            }

            if (IsFull)
            {
                return false;
            }

            Add(claim);
            if (Settles(claim))
            {
                break;
            }
        }

        return true;
    }

    private bool Settles(ClaimState claim) => Scope.Settles?.Invoke(Scope.Then(claim)) == true;

    private void Add(ClaimState? claim)
    {
        if (claim is not null)
        {
            _claims.Add(claim);
            Bytes += PageLimits.SizeOf(claim);
            limits.Hold?.Invoke(PageLimits.MemoryOf(claim));
        }
    }

    private KeyCandidates Result(bool isComplete)
    {
        if (_claims is [.., { Assertion.SetAtMicros: not null }])
        {
            _claims.Sort(ClaimState.Compare);
        }

        return new KeyCandidates(key, _claims, isComplete);
    }
}
