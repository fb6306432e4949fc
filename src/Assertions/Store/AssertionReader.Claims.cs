using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;

namespace Trefoil.Assertions.Store;

/// <summary>What can be known of an assertion without reading all its records, which may be many.</summary>
internal sealed partial class AssertionReader
{
    /// <summary>What was asserted; null if it is not known, or redacted.</summary>
    public Assertion? Claim(AssertionId id) =>
        Find(new RecordKey(id, RecordKind.Assertion)) is Record.Claim { Body.IsEmpty: false } claim && AssertionCodec.TryDecode(claim.Body, out var assertion) is null
            ? assertion
            : null;

    /// <summary>Shows the ids of claims that have a body, in their order.</summary>
    /// <param name="after">The id to go on behind; null to begin.</param>
    /// <param name="isWanted">Told of each subject; null: all are.</param>
    /// <param name="take">Told of each; false: that was enough.</param>
    /// <param name="ended">Nobody waits for it any more: it throws.</param>
    public void VisitClaims(AssertionId? after, Func<ReadOnlySpan<byte>, bool>? isWanted, Func<AssertionId, bool> take, CancellationToken ended)
    {
        using var ids = new IdWalk(_snapshot, after?.ToArray(), withErased: false);
        while (ids.MoveNext())
        {
            ended.ThrowIfCancellationRequested();
            var id = ids.Id;
            if (id != after && ClaimHome.Of(ids.Entry) is { Subject.IsEmpty: false } home
                && (isWanted is null || isWanted(home.Subject)) && !take(id))
            {
                return;
            }
        }
    }

    /// <summary>How many agents voted on an assertion; at most <paramref name="limit"/> are counted.</summary>
    public int CountVotes(AssertionId id, int limit)
    {
        var from = StoreKeys.Act(_key, new RecordKey(id, RecordKind.Vote)).ToArray();
        var prefix = from.AsSpan(0, from.Length - AgentKey.Size);
        using var cursor = _snapshot.Scan(from, [StoreKeys.Acts + 1]);
        var count = 0;
        while (count < limit && cursor.MoveNext() && cursor.Key.StartsWith(prefix))
        {
            count++;
        }

        return count;
    }
}
