using Trefoil.Assertions.Cluster;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Node 2 compares range 7 with others, which begin to compare it with node 2.</summary>
public sealed class SyncTurnsTests
{
    private readonly FakeClock _clock = new();
    private readonly SyncTurns _turns;

    public SyncTurnsTests() => _turns = new SyncTurns(Member(2), _clock);

    [Fact]
    public async Task Of_two_that_begin_at_once_the_smaller_id_goes_first()
    {
        var turn = _turns.Begin(new SyncPair(7, Member(3)));
        _turns.Begin(new SyncPair(7, Member(1)));
        var larger = AskedBy(3);

        Assert.True(AskedBy(1).IsCompletedSuccessfully);
        Assert.False(larger.IsCompleted);
        turn.Dispose();
        await larger;
    }

    [Fact]
    public async Task Whoever_was_answered_first_goes_on_whatever_the_ids()
    {
        var turn = _turns.Begin(new SyncPair(7, Member(1)));
        turn.IsAnswered = true;
        var late = AskedBy(1);

        Assert.False(late.IsCompleted);
        turn.Dispose();
        await late;
        Assert.True(AskedBy(1).IsCompletedSuccessfully);
    }

    [Fact]
    public void Other_ranges_and_other_nodes_do_not_wait()
    {
        _turns.Begin(new SyncPair(7, Member(3))).IsAnswered = true;

        Assert.True(AskedBy(4).IsCompletedSuccessfully);
        Assert.True(AskedBy(3, range: 8).IsCompletedSuccessfully);
    }

    [Fact]
    public async Task A_comparison_that_takes_long_keeps_the_other_end_waiting_for_less_than_its_patience()
    {
        _turns.Begin(new SyncPair(7, Member(3))).IsAnswered = true;
        var waiting = AskedBy(3);

        _clock.Advance(SyncTurns.Longest);

        await waiting;
    }

    [Fact]
    public async Task Whoever_waits_no_longer_is_let_go()
    {
        using var gone = new CancellationTokenSource();
        _turns.Begin(new SyncPair(7, Member(3))).IsAnswered = true;
        var waiting = _turns.AwaitAsync(new SyncPair(7, Member(3)), gone.Token);

        await gone.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => waiting);
    }

    private Task AskedBy(int node, ulong range = 7) => _turns.AwaitAsync(new SyncPair(range, Member(node)), CancellationToken.None);
}
