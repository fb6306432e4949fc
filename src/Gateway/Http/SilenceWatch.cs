namespace Trefoil.Gateway.Http;

/// <summary>Tells a node that needs its time from one that is frozen or cut off: while it is silent it is asked something easy now and then. Dispose it when the node speaks.</summary>
internal sealed class SilenceWatch : IDisposable
{
    /// <summary>The silence before a probe. With the probe's timeout and a retry, a request waits under 2 s.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(500);

    private readonly Deadlines _deadlines;
    private readonly Func<Task<bool>> _isThere;
    private readonly Action _lost;
    private volatile Deadlines.Deadline _next;
    private volatile bool _isOver;

    /// <summary>Begins to watch.</summary>
    /// <param name="deadlines">The clock.</param>
    /// <param name="isThere">Asks the node.</param>
    /// <param name="lost">Called once, when it is not there.</param>
    public SilenceWatch(Deadlines deadlines, Func<Task<bool>> isThere, Action lost)
    {
        (_deadlines, _isThere, _lost) = (deadlines, isThere, lost);
        _next = deadlines.After(Longest, Ask);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _isOver = true;
        _next.Dispose();
    }

    private void Ask() => _ = AskAsync();

    private async Task AskAsync()
    {
        var isThere = await _isThere();
        if (_isOver)
        {
            return;
        }

        if (!isThere)
        {
            _lost();
            return;
        }

        _next = _deadlines.After(Longest, Ask);
        if (_isOver)
        {
            _next.Dispose(); // disposed between the two looks
        }
    }
}
