using Trefoil.Primitives;
using Trefoil.Rpc;
using Xunit;

namespace Trefoil.Unit.Rpc;

public sealed class PeerBacklogTests
{
    private static readonly NodeId Peer = new(0, 1);
    private static readonly NodeId Other = new(0, 2);

    private readonly Seconds _clock = new();

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 5)]
    public async Task A_write_lags_while_in_flight_and_keeps_its_age_if_it_fails(bool isStored, int lag)
    {
        var (backlog, answer) = (new PeerBacklog(_clock), new TaskCompletionSource<bool>());
        var sending = backlog.TrackAsync(Peer, answer.Task, stored => !stored);
        _clock.Now = 2;
        Assert.Equal((2, 0), (backlog.LagOf(Peer).TotalSeconds, backlog.LagOf(Other).TotalSeconds));

        answer.SetResult(isStored);
        await sending;
        _clock.Now = 5;

        Assert.Equal(lag, backlog.LagOf(Peer).TotalSeconds);
    }

    [Fact]
    public void A_repair_covers_only_what_was_missed_before_it_began()
    {
        var backlog = new PeerBacklog(_clock);
        foreach (var second in (int[])[2, 6])
        {
            _clock.Now = second;
            backlog.Skipped(Peer);
        }

        _clock.Now = 10;
        foreach (var (ago, lag) in ((int, int)[])[(9, 8), (5, 5), (3, 0)])
        {
            backlog.Repaired(Peer, TimeSpan.FromSeconds(ago));
            Assert.Equal(lag, backlog.LagOf(Peer).TotalSeconds);
        }

        Assert.Empty(backlog.Behind);
    }

    private sealed class Seconds : TimeProvider
    {
        public long Now { get; set; }

        public override long TimestampFrequency => 1;

        public override long GetTimestamp() => Now;
    }
}
