using Trefoil.Http;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Http;

public sealed class WriteAdmissionTests
{
    private const int Large = WriteAdmission.MinBytes;
    private static readonly TimeSpan Patience = TimeSpan.FromMinutes(1);

    private readonly FakeClock _clock = new();
    private readonly MemoryShare _memory = new(100);
    private readonly WriteAdmission _admission;

    public WriteAdmissionTests() => _admission = new(_clock, _memory);

    [Fact]
    public void Many_small_writes_and_a_few_large_ones_never_wait()
    {
        var small = Enter(1000, bytes: 1000);
        Assert.All(small, write => Assert.True(write.IsCompleted));
        small.ForEach(End);

        Assert.Equal([true, true, true, true, false], Enter(5, 16 * Large).Select(write => write.IsCompleted));
    }

    [Fact]
    public async Task A_write_that_weighs_as_much_as_four_runs_alone_and_gives_all_its_places_back()
    {
        var heavy = await _admission.EnterAsync(Large / 4, 0, Patience, CancellationToken.None, weight: 4);
        var others = Enter(5, 16 * Large);
        Assert.DoesNotContain(others, write => write.IsCompleted);

        heavy!.Dispose();
        await Task.WhenAll(others.Take(4));
        Assert.False(others[4].IsCompleted);
    }

    [Fact]
    public async Task Writes_that_a_small_heap_cannot_hold_together_take_turns()
    {
        var writes = Enter(3, 10 * Large, needed: 60);
        Assert.Equal([true, false, false], writes.Select(write => write.IsCompleted));

        End(writes[0]);
        Assert.NotNull(await writes[1]);
        Assert.False(writes[2].IsCompleted);
    }

    [Fact]
    public async Task A_write_that_waits_for_memory_is_passed_by_smaller_ones_and_begins_when_it_comes_back()
    {
        var query = _memory.Lease(50);
        var (large, small) = (Enter(1, Large, needed: 60)[0], Enter(1, Large, needed: 10)[0]);
        Assert.Equal((false, true), (large.IsCompleted, small.IsCompleted));

        query.Dispose();
        Assert.NotNull(await large);
        Assert.Equal(70, _memory.Taken);
    }

    [Fact]
    public async Task A_write_that_goes_on_after_its_answer_keeps_its_memory()
    {
        var (ticket, work) = ((await Enter(1, Large, needed: 60)[0])!, new TaskCompletionSource());
        ticket.MemoryUser = work.Task;
        ticket.Dispose();
        var next = Enter(1, Large, needed: 60)[0];
        Assert.False(next.IsCompleted);

        work.SetResult();
        Assert.NotNull(await next);
    }

    [Fact]
    public async Task A_burst_waits_and_begins_in_order()
    {
        var begun = Enter(WriteAdmission.MinWrites, Large);
        var (large, small) = (Enter(1, 16 * Large)[0], Enter(1, bytes: 1)[0]);
        _clock.Advance(WriteAdmission.LongestWait - TimeSpan.FromMilliseconds(1));

        End(begun[0]);
        Assert.NotNull(await large);
        Assert.False(small.IsCompleted);
        End(large);
        Assert.NotNull(await small);
        Assert.False(_admission.IsOverloaded);
    }

    [Fact]
    public async Task Lasting_overload_is_refused_at_once_until_nobody_waits()
    {
        Enter(WriteAdmission.MinWrites, Large);
        var waiting = Enter(1, Large)[0];
        Assert.False(_admission.IsOverloaded);

        _clock.Advance(WriteAdmission.OverloadWait);
        Assert.True(_admission.IsOverloaded);
        _clock.Advance(WriteAdmission.LongestWait - WriteAdmission.OverloadWait);
        Assert.Null(await waiting);
        Assert.False(_admission.IsOverloaded);
    }

    [Fact]
    public void A_fast_node_begins_as_much_as_it_has_just_completed()
    {
        for (var i = 0; i < 20; i++)
        {
            End(Enter(1, Large)[0]);
        }

        Assert.Equal(20, Enter(30, Large).Count(write => write.IsCompleted));
    }

    [Fact]
    public void What_was_completed_long_ago_admits_nothing()
    {
        End(Enter(1, 20 * Large)[0]);
        _clock.Advance(TimeSpan.FromSeconds(10));

        Assert.Equal(WriteAdmission.MinWrites, Enter(30, Large).Count(write => write.IsCompleted));
    }

    [Fact]
    public async Task A_client_that_has_gone_or_has_no_time_left_takes_no_place()
    {
        var begun = Enter(WriteAdmission.MinWrites, Large);
        Assert.Null(await _admission.EnterAsync(Large, 0, Patience, new(canceled: true)));
        Assert.Null(await _admission.EnterAsync(Large, 0, TimeSpan.Zero, TestContext.Current.CancellationToken));

        End(begun[0]);
        Assert.True(Enter(1, Large)[0].IsCompleted);
    }

    private static void End(Task<WriteAdmission.Ticket?> write) => write.Result!.Dispose();

    private List<Task<WriteAdmission.Ticket?>> Enter(int count, int bytes, int needed = 0) =>
    [
        .. Enumerable.Range(0, count).Select(_ =>
            _admission.EnterAsync(bytes, needed, Patience, TestContext.Current.CancellationToken).AsTask()),
    ];
}
