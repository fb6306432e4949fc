using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Rpc;
using Trefoil.Http;
using Trefoil.Wire.Grpc;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class RecordSenderTests
{
    [Fact]
    public async Task What_comes_while_calls_are_under_way_shares_the_next_and_each_post_hears_of_its_own_records()
    {
        var calls = new List<(int Count, TaskCompletionSource<StoreOutcome?> Answer)>();
        var begun = new SemaphoreSlim(0);
        var sender = new RecordSender((records, _) =>
        {
            lock (calls)
            {
                calls.Add((records.Count, new TaskCompletionSource<StoreOutcome?>()));
                begun.Release();
                return calls[^1].Answer.Task;
            }
        }, WorkingMemory.Unlimited());
        var first = new List<Task<ulong?>>();
        for (var i = 0; i < 4; i++)
        {
            first.Add(sender.SendAsync(Records(1, i), null));
            await begun.WaitAsync(TestContext.Current.CancellationToken);
        }

        var (good, bad) = (sender.SendAsync(Records(2, 10), null), sender.SendAsync(Records(3, 20), null));
        calls[0].Answer.SetResult(Refusing());
        await begun.WaitAsync(TestContext.Current.CancellationToken);
        Assert.Equal(5, calls[4].Count);
        calls[4].Answer.SetResult(Refusing(3));
        calls[1].Answer.SetResult(null);

        Assert.NotNull(await good);
        Assert.Null(await bad);
        calls[2].Answer.SetResult(Refusing());
        calls[3].Answer.SetResult(Refusing());
        Assert.Single(await Task.WhenAll(first), version => version is null);
    }

    [Fact]
    public async Task A_peer_that_does_not_answer_holds_only_a_part_of_the_memory()
    {
        var (memory, answer) = (new WorkingMemory(() => 1 << 20), new TaskCompletionSource<StoreOutcome?>());
        var sender = new RecordSender((_, _) => answer.Task, memory);

        var sent = Enumerable.Range(0, 100).Select(i => sender.SendAsync(Records(20, i), null)).ToList();
        Assert.Null(await sent[^1]);
        Assert.InRange(memory.All.Taken, memory.PeerBytes / 2, memory.PeerBytes);

        answer.SetResult(Refusing());
        await Task.WhenAll(sent);
        Assert.Equal(0, memory.All.Taken);
    }

    private static StoreOutcome Refusing(params int[] places) =>
        new(GrpcStatus.Ok, 0, [.. places.Select(place => new RefusedRecord(place, "", ""))]);

    private static Record[] Records(int count, int from) => [.. Enumerable.Range(from, count).Select(i => Claim("a", "p", $"{i}", i + 1))];
}
