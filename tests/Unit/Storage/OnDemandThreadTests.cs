using Trefoil.Storage.Files;
using Xunit;

namespace Trefoil.Unit.Storage;

public sealed class OnDemandThreadTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    [Fact]
    public void An_idle_thread_ends_and_the_next_job_starts_another()
    {
        var thread = new OnDemandThread("test", WorkPriority.Request) { Patience = TimeSpan.Zero };
        List<Thread> seen = [];
        for (var i = 0; i < 2; i++)
        {
            thread.Post(() => seen.Add(Thread.CurrentThread));
            thread.Drain();
            Assert.True(seen[i].Join(Long));
        }

        Assert.NotSame(seen[0], seen[1]);
    }

    [Fact]
    public void Jobs_that_come_while_the_thread_ends_run_once_and_in_order()
    {
        var thread = new OnDemandThread("test", WorkPriority.Request) { Patience = TimeSpan.Zero };
        List<int> ran = [];
        foreach (var number in Enumerable.Range(0, 50))
        {
            thread.Post(() => ran.Add(number));
            thread.Drain(TimeSpan.FromMilliseconds(number % 2));
        }

        thread.Drain();

        Assert.Equal(Enumerable.Range(0, 50), ran);
    }

    [Fact]
    public void A_job_that_is_posted_once_follows_its_own_run_but_does_not_wait_twice()
    {
        var (thread, runs) = (new OnDemandThread("test", WorkPriority.Request), 0);
        thread.PostOnce(Job);
        thread.Drain();

        Assert.Equal(2, runs);

        void Job()
        {
            if (++runs == 1)
            {
                thread.PostOnce(Job);
                thread.PostOnce(Job);
            }
        }
    }
}
