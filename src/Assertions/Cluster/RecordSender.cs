using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Replication.Barriers;
using Trefoil.Rpc;

namespace Trefoil.Assertions.Cluster;

/// <summary>One call that stores records and the tags of their writes on a peer. Null if the peer has died.</summary>
internal delegate Task<StoreOutcome?> StoreCall(IReadOnlyList<Record> records, IReadOnlyList<WriteTag> tags);

/// <summary>Records on their way to one member, which share calls. Any thread.</summary>
internal sealed class RecordSender(StoreCall store, WorkingMemory memory)
{
    /// <summary>In records. Beyond what may wait a post is not sent: what is missing there, the next comparison finds.</summary>
    private static readonly SharedCallLimits Limits = new(Calls: 4, OneCall: 4096, Waiting: 64 << 10);

    private readonly SharedCalls<Post, ulong?> _calls = new(Limits, whenFull: null, posts => CallAsync(posts, store));
    private long _heldBytes;

    /// <summary>
    /// Completes with the peer's map version once all of them are durable there, with null if perhaps not.
    /// </summary>
    /// <remarks>Before that, <paramref name="overtaken"/> gets each record that the peer has a later rival of.</remarks>
    public async Task<ulong?> SendAsync(
        IReadOnlyList<Record> records, WriteTag? tag, Action<Record, ulong>? overtaken = null)
    {
        // They are counted here too, because a slow peer holds on to them after their client has its answer.
        var bytes = ClaimCost.Of(records);
        var before = Interlocked.Add(ref _heldBytes, bytes) - bytes;
        try
        {
            using var held = before > 0 && before + bytes > memory.PeerBytes ? null : memory.Requests.Lease(bytes);
            return held is null ? null : await _calls.SendAsync(new(records, tag, overtaken), records.Count);
        }
        finally
        {
            Interlocked.Add(ref _heldBytes, -bytes);
        }
    }

    private static async Task<IReadOnlyList<ulong?>> CallAsync(IReadOnlyList<Post> posts, StoreCall store)
    {
        var outcome = await store(posts is [var only] ? only.Records : [.. posts.SelectMany(post => post.Records)], TagsOf(posts));
        var (stored, first) = (new bool[posts.Count], 0);
        for (var i = 0; i < posts.Count; first += posts[i].Records.Count, i++)
        {
            stored[i] = outcome is { Status.IsOk: true }
                && !outcome.Refused.Any(refused => refused.Index >= first && refused.Index < first + posts[i].Records.Count);
            foreach (var (index, rival) in outcome?.Overtaken ?? [])
            {
                if (index >= first && index < first + posts[i].Records.Count)
                {
                    posts[i].Overtaken?.Invoke(posts[i].Records[index - first], rival);
                }
            }
        }

        // A peer that has refused a record has ignored all tags.
        if (outcome is { IsCopy: false } && TagsOf(posts.Where((_, i) => stored[i])) is [_, ..] complete)
        {
            outcome = await store([], complete);
        }

        return [.. stored.Select(isStored => isStored && outcome is { Status.IsOk: true } ? outcome.MapVersion : (ulong?)null)];
    }

    private static List<WriteTag> TagsOf(IEnumerable<Post> posts) =>
        [.. posts.Select(post => post.Tag).OfType<WriteTag>()];

    private sealed record Post(IReadOnlyList<Record> Records, WriteTag? Tag, Action<Record, ulong>? Overtaken);
}
