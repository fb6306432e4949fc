using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Storage;

public sealed class DedicatedThreadsTests
{
    [Fact]
    public async Task A_method_keeps_its_thread_over_waits_and_the_next_one_gets_it()
    {
        var (threads, seen) = (new DedicatedThreads("test", WorkPriority.Request), new List<Thread>());
        for (var i = 0; i < 2; i++)
        {
            await threads.RunAsync(async () =>
            {
                seen.Add(Thread.CurrentThread);
                await Task.Run(() => { }, TestContext.Current.CancellationToken);
                seen.Add(Thread.CurrentThread);
            });
        }

        Assert.False(Assert.Single(seen.Distinct()).IsThreadPoolThread);
    }

    [Fact]
    public async Task Methods_at_one_time_have_threads_of_their_own()
    {
        var threads = new DedicatedThreads("test", WorkPriority.Request);
        using var both = new Barrier(2); // each blocks its thread until the other has come

        await Task.WhenAll(Enumerable.Range(0, 2).Select(_ => threads.RunAsync(() =>
        {
            both.SignalAndWait(TestContext.Current.CancellationToken);
            return Task.CompletedTask;
        })));
    }

    /// <summary>A peer's part of a query is computed synchronously, and throws when the query is cancelled.</summary>
    [Fact]
    public async Task A_method_that_throws_before_it_returns_a_task_does_not_end_the_process()
    {
        var threads = new DedicatedThreads("test", WorkPriority.Request);

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => threads.RunAsync(() => throw new OperationCanceledException()));
        await Assert.ThrowsAsync<InvalidDataException>(() => threads.RunAsync(() => throw new InvalidDataException()));
    }

    [Fact]
    public async Task What_a_method_throws_is_thrown_to_who_waits_and_its_thread_stays()
    {
        var threads = new DedicatedThreads("test", WorkPriority.Request);

        await Assert.ThrowsAsync<InvalidDataException>(() => threads.RunAsync(async () =>
        {
            await Task.Yield();
            throw new InvalidDataException();
        }));
        await threads.RunAsync(() => Task.CompletedTask);
    }
}
