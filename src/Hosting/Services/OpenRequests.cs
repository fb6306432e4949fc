using Trefoil.Consensus.Machines;

namespace Trefoil.Hosting.Services;

/// <summary>The requests that wait for Raft. They end in time even if its thread is blocked. Thread-safe.</summary>
internal sealed class OpenRequests
{
    /// <summary>The core gets this much longer to end a request itself.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(200);

    private readonly Lock _lock = new();
    private readonly Dictionary<object, (long Began, bool IsQuick)> _waiting = [];
    private readonly List<MachineInput.Request> _early = []; // from before the start
    private MachineDriver? _driver;
    private ITimer? _timer;
    private TimeSpan _timeout;
    private volatile string? _ended;
    private volatile bool _isStalled;

    /// <summary>Why no more requests are taken; null until then.</summary>
    public string? Ended => _ended;

    public void Start(MachineDriver driver, TimeSpan timeout)
    {
        lock (_lock)
        {
            (_driver, _timeout) = (driver, timeout);
            _timer = TimeProvider.System.CreateTimer(_ => Expire(driver), null, Grace, Grace);
            _early.ForEach(Ask);
            _early.Clear();
        }
    }

    /// <summary>Its token must be an <see cref="IRequest"/>.</summary>
    public void Ask(MachineInput.Request request)
    {
        lock (_lock)
        {
            if (_ended is not null)
            {
                ((IRequest)request.Token).End(Outcome.Refused($"{_ended}."));
                return;
            }

            var isQuick = request is MachineInput.Propose or MachineInput.Read;
            _waiting[request.Token] = (TimeProvider.System.GetTimestamp(), isQuick);
            if (_driver is null)
            {
                _early.Add(request);
                return;
            }
        }

        // Callers that retry would fill the inbox of a blocked thread.
        if (_isStalled && _driver.Silence > _timeout)
        {
            End(request.Token, Outcome.Unknown($"The request was not sent: {MachineDriver.Blocked}."));
            return;
        }

        _driver.Post(request);
    }

    public void End(object token, Outcome outcome)
    {
        lock (_lock)
        {
            _waiting.Remove(token);
        }

        ((IRequest)token).End(outcome);
    }

    public void EndAll(string reason)
    {
        lock (_lock)
        {
            _ended ??= reason;
            _timer?.Dispose();
            foreach (var token in _waiting.Keys.ToList())
            {
                End(token, Outcome.Unknown($"{_ended}. A proposal may still be applied."));
            }
        }
    }

    private void Expire(MachineDriver driver)
    {
        _isStalled = driver.Silence > _timeout + Grace;
        lock (_lock)
        {
            var overdue = _waiting.Where(each => each.Value.IsQuick || _isStalled)
                .Where(each => TimeProvider.System.GetElapsedTime(each.Value.Began) > _timeout + Grace);
            foreach (var (token, _) in overdue.ToList())
            {
                var cause = driver.Status.Problem ?? "the leader did not answer";
                End(token, Outcome.Unknown($"The request timed out, and a proposal may still be applied: {cause}."));
            }
        }
    }
}
