using Trefoil.Assertions.Records;
using Trefoil.Rpc;

namespace Trefoil.Assertions.Cluster;

/// <summary>Records on their way to one member, which share calls. Any thread.</summary>
/// <param name="store">One call: which records the peer does not have on its disk now, by their place; null: perhaps none of them.</param>
internal sealed class RecordSender(Func<IReadOnlyList<Record>, Task<IReadOnlyList<int>?>> store)
{
    /// <summary>In records. Beyond what may wait a post is not sent: what is missing there, the next comparison finds.</summary>
    private static readonly SharedCallLimits Limits = new(Calls: 4, OneCall: 4096, Waiting: 64 << 10);

    private readonly SharedCalls<IReadOnlyList<Record>, bool> _calls = new(Limits, whenFull: false, posts => CallAsync(posts, store));

    /// <summary>Completes with true once all of them are durable there, with false if perhaps not.</summary>
    public Task<bool> SendAsync(IReadOnlyList<Record> records) => _calls.SendAsync(records, records.Count);

    private static async Task<IReadOnlyList<bool>> CallAsync(IReadOnlyList<IReadOnlyList<Record>> posts, Func<IReadOnlyList<Record>, Task<IReadOnlyList<int>?>> store)
    {
        var missing = await store(posts is [var only] ? only : [.. posts.SelectMany(records => records)]);
        var (stored, first) = (new bool[posts.Count], 0);
        for (var i = 0; i < posts.Count; first += posts[i].Count, i++)
        {
            stored[i] = missing is not null && !missing.Any(index => index >= first && index < first + posts[i].Count);
        }

        return stored;
    }
}
