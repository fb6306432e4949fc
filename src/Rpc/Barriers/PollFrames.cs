using System.Security.Cryptography;
using Trefoil.Primitives;
using Trefoil.Rpc.Barriers.Messages;

namespace Trefoil.Rpc.Barriers;

/// <summary>
/// Sends the polls of both data models as frames, which may be lost, and awaits the answers. Thread-safe.
/// </summary>
/// <remarks>A poll ends on the thread that brings its answer. Repeating one is harmless.</remarks>
internal sealed class PollFrames : IDisposable
{
    /// <summary>Open polls are checked so often, and sent again once they are as old.</summary>
    internal static readonly TimeSpan Period = TimeSpan.FromMilliseconds(100);

    private readonly Action<HostPort, PollFrame> _send;
    private readonly TimeProvider _time;
    private readonly ITimer _timer;
    private readonly Lock _gate = new();
    private readonly Dictionary<ulong, OpenPoll> _open = [];
    private bool _isArmed;
    private bool _isDisposed;

    /// <summary>It starts at random, so that an answer to an earlier process is not taken for a new one.</summary>
    private ulong _lastId = BitConverter.ToUInt64(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    /// <param name="send">Must not block.</param>
    /// <param name="time">For timeouts.</param>
    public PollFrames(Action<HostPort, PollFrame> send, TimeProvider time)
    {
        (_send, _time) = (send, time);
        _timer = time.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Null if the peer refuses, cannot be reached, or does not answer in time.</summary>
    public Task<PollResponse?> PollAsync(HostPort peer, PollRequest request, TimeSpan within)
    {
        var poll = new OpenPoll(peer, new() { Request = request }, _time.GetTimestamp(), within);
        lock (_gate)
        {
            if (_isDisposed)
            {
                return Task.FromResult<PollResponse?>(null);
            }

            _open[poll.Frame.Id = ++_lastId] = poll;
            Arm();
        }

        _send(peer, poll.Frame);
        return poll.Answer.Task;
    }

    /// <summary>Ends the poll that a frame answers, if it is still open.</summary>
    public void Answered(PollFrame frame)
    {
        OpenPoll? poll;
        lock (_gate)
        {
            _open.Remove(frame.Id, out poll);
        }

        poll?.Answer.SetResult(frame.Response);
    }

    public void Refused(HostPort peer) => Fail(poll => poll.Peer == peer);

    public void Dispose()
    {
        lock (_gate)
        {
            _isDisposed = true;
        }

        _timer.Dispose();
        Fail(_ => true);
    }

    private void Arm()
    {
        if (!_isArmed && !_isDisposed && _open.Count > 0)
        {
            _isArmed = _timer.Change(Period, Timeout.InfiniteTimeSpan);
        }
    }

    private void Check()
    {
        Fail(poll => _time.GetElapsedTime(poll.SentAt) >= poll.Within);
        lock (_gate)
        {
            _isArmed = false;
            Arm();
        }

        Open(poll => _time.GetElapsedTime(poll.SentAt) >= Period).ForEach(poll => _send(poll.Peer, poll.Frame));
    }

    private void Fail(Func<OpenPoll, bool> which) =>
        Open(which).ForEach(poll => Answered(new() { Id = poll.Frame.Id }));

    private List<OpenPoll> Open(Func<OpenPoll, bool> which)
    {
        lock (_gate)
        {
            return [.. _open.Values.Where(which)];
        }
    }

    private sealed record OpenPoll(HostPort Peer, PollFrame Frame, long SentAt, TimeSpan Within)
    {
        public TaskCompletionSource<PollResponse?> Answer { get; } = new();
    }
}
