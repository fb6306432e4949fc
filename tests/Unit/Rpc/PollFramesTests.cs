using Trefoil.Primitives;
using Trefoil.Rpc.Barriers;
using Trefoil.Rpc.Barriers.Messages;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Rpc;

/// <summary>Frames may be lost, repeated or late. A poll ends once, and only with an answer to itself.</summary>
public sealed class PollFramesTests : IDisposable
{
    private static readonly HostPort East = new("127.0.0.1", 1), West = new("127.0.0.1", 2);
    private static readonly TimeSpan Within = 5 * PollFrames.Period;

    private readonly FakeClock _clock = new();
    private readonly List<PollFrame> _sent = [];
    private readonly PollFrames _polls;

    public PollFramesTests() => _polls = new((_, frame) => _sent.Add(frame), _clock);

    public void Dispose() => _polls.Dispose();

    [Fact]
    public async Task A_lost_poll_is_sent_again_and_the_first_answer_counts()
    {
        var poll = _polls.PollAsync(East, new() { Position = 7 }, Within);
        _clock.Advance(PollFrames.Period);

        Assert.Equal([_sent[0], _sent[0]], _sent);
        _polls.Answered(AnswerTo(_sent[0], start: 1));
        _polls.Answered(AnswerTo(_sent[1], start: 2));
        Assert.Equal(1ul, (await poll)!.Start);
        _clock.Advance(Within);
        Assert.Equal(2, _sent.Count);
        Assert.False(_clock.HasTimerIn(PollFrames.Period));
    }

    [Fact]
    public async Task A_late_answer_is_not_taken_for_that_of_the_next_poll()
    {
        var first = _polls.PollAsync(East, new(), Within);
        for (var period = 0; period < 5; period++)
        {
            Assert.False(first.IsCompleted);
            _clock.Advance(PollFrames.Period);
        }

        Assert.Null(await first);
        var second = _polls.PollAsync(East, new(), Within);
        _polls.Answered(AnswerTo(_sent[0], start: 1));

        Assert.False(second.IsCompleted);
    }

    [Fact]
    public void An_answer_to_an_earlier_process_is_not_taken()
    {
        using var earlier = new PollFrames((_, frame) => _sent.Add(frame), _clock);
        _ = earlier.PollAsync(East, new(), Within);
        var poll = _polls.PollAsync(East, new(), Within);

        _polls.Answered(AnswerTo(_sent[0], start: 1));

        Assert.False(poll.IsCompleted);
    }

    [Fact]
    public async Task A_refusal_an_unreachable_peer_and_a_stop_end_polls_at_once()
    {
        var (refused, east) = (_polls.PollAsync(West, new(), Within), _polls.PollAsync(East, new(), Within));
        var west = _polls.PollAsync(West, new(), Within);

        _polls.Answered(new() { Id = _sent[0].Id });
        _polls.Refused(East);

        Assert.Equal([null, null], await Task.WhenAll(refused, east));
        Assert.False(west.IsCompleted);
        _polls.Dispose();
        Assert.Equal([null, null], await Task.WhenAll(west, _polls.PollAsync(West, new(), Within)));
    }

    private static PollFrame AnswerTo(PollFrame poll, ulong start) =>
        new() { Id = poll.Id, Response = new() { Start = start } };
}
