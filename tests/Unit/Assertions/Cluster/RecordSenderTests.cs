using Trefoil.Assertions.Cluster;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class RecordSenderTests
{
    [Fact]
    public async Task What_comes_while_calls_are_under_way_shares_the_next_and_each_post_hears_of_its_own_records()
    {
        var calls = new List<(int Count, TaskCompletionSource<IReadOnlyList<int>?> Answer)>();
        var begun = new SemaphoreSlim(0);
        var sender = new RecordSender(records =>
        {
            lock (calls)
            {
                calls.Add((records.Count, new TaskCompletionSource<IReadOnlyList<int>?>()));
                begun.Release();
                return calls[^1].Answer.Task;
            }
        });
        var first = new List<Task<bool>>();
        for (var i = 0; i < 4; i++)
        {
            first.Add(sender.SendAsync(Records(1, i)));
            await begun.WaitAsync(TestContext.Current.CancellationToken);
        }

        var (good, bad) = (sender.SendAsync(Records(2, 10)), sender.SendAsync(Records(3, 20)));
        calls[0].Answer.SetResult([]);
        await begun.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(5, calls[4].Count);
        calls[4].Answer.SetResult([3]);
        calls[1].Answer.SetResult(null);

        Assert.True(await good);
        Assert.False(await bad);
        calls[2].Answer.SetResult([]);
        calls[3].Answer.SetResult([]);
        Assert.Single(await Task.WhenAll(first), isStored => !isStored);
    }

    private static Record[] Records(int count, int from) => [.. Enumerable.Range(from, count).Select(i => Claim("a", "p", $"{i}", i + 1))];
}
