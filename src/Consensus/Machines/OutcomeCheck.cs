namespace Trefoil.Consensus.Machines;

/// <summary>Compares the outcomes on this node with the group's verdicts, and says what may be served.</summary>
internal sealed class OutcomeCheck
{
    private const int MaxUnconfirmed = 200_000;
    private const int MaxReported = 4096;

    private readonly List<OutcomeDigest> _own = [default]; // from the last verdict that this node has reached
    private readonly List<ulong> _rejected = []; // after the first of those
    private OutcomeDigest _compared;
    private OutcomeDigest? _awaited; // a verdict that the state machine has not reached
    private string? _lastError;
    private bool _isEager;

    /// <summary>How this node differs from the last verdict that it has reached; null if it does not.</summary>
    public string? Difference { get; private set; }

    /// <summary>Results up to this entry may have been served without a verdict.</summary>
    public ulong EagerThrough { get; private set; }

    public OutcomeDigest Latest => _own[^1];

    /// <summary>No more entries should be applied before the next verdict.</summary>
    public bool IsFull => _own.Count > MaxUnconfirmed;

    /// <summary>The newest state cannot be served before the group has made another verdict.</summary>
    public bool NeedsVerdict => Difference is null && _awaited is null && !MayServe(Latest);

    public bool IsConfirmed(OutcomeDigest state) => Difference is null && state.Index <= _compared.Index;

    public bool MayServe(OutcomeDigest state)
    {
        var agreesSoFar = Difference is null && _awaited is null;
        var hasThrown = state.Rejections != _compared.Rejections;
        return IsConfirmed(state) || (_isEager && agreesSoFar && !hasThrown);
    }

    public void Take(MachineInput.Worked done)
    {
        if (done.Work is MachineWork.Restore)
        {
            // Only confirmed snapshots are kept and sent.
            (_compared, _awaited, Difference, EagerThrough) = (done.Digest, null, null, 0);
            _rejected.Clear();
            _own.Clear();
            _own.Add(done.Digest);
        }

        _own.AddRange(done.Digests);
        _rejected.AddRange(done.Rejected);
        _lastError = done.Error ?? _lastError;
    }

    /// <summary>A digest covers all earlier outcomes, so verdicts in between can be left out.</summary>
    /// <param name="verdict">The newest in the log.</param>
    /// <param name="isEager">All members run the same code, so a result needs no verdict.</param>
    public void Follow(OutcomeDigest verdict, bool isEager)
    {
        _isEager = isEager;
        EagerThrough = isEager ? Latest.Index : EagerThrough;
        CompareAwaited();
        if (_awaited is null && verdict != _compared && verdict.Index >= _own[0].Index)
        {
            _awaited = verdict;
            CompareAwaited();
        }
    }

    /// <summary>The oldest digests, and the commands that were rejected between them.</summary>
    public (List<OutcomeDigest> Digests, List<ulong> Rejected) Unconfirmed()
    {
        var before = _own[0].Rejections;
        var digests = _own.TakeWhile((each, i) => i < 2 || i + (int)(each.Rejections - before) < MaxReported).ToList();
        return (digests, _rejected[..(int)(digests[^1].Rejections - before)]);
    }

    private void CompareAwaited()
    {
        if (_awaited is not { } verdict)
        {
            return;
        }

        var passed = _own.FindLastIndex(each => each.Index <= verdict.Index);
        _rejected.RemoveRange(0, (int)(_own[passed].Rejections - _own[0].Rejections));
        _own.RemoveRange(0, passed);
        if (Latest.Index >= verdict.Index)
        {
            Difference = _own[0] == verdict ? null : Difference ?? Describe(_own[0], verdict);
            (_compared, _awaited) = (verdict, null);
        }
    }

    private string Describe(OutcomeDigest own, OutcomeDigest verdict) =>
        $"the state machine differs from its group's at or before log entry {verdict.Index}: " + (
            own.Rejections > verdict.Rejections ? $"Apply threw on a command that the group accepted ({_lastError})"
            : own.Rejections < verdict.Rejections ? "Apply accepted a command that the group rejected"
            : "Apply returned another result");
}
