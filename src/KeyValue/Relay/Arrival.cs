using Trefoil.KeyValue.Acl;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Log;

namespace Trefoil.KeyValue.Relay;

/// <summary>A connection that runs on this primary and has come with a <see cref="KeepRequest"/>.</summary>
/// <remarks>Its silent commands rebuild the session. Input that the log shows to have run is then skipped, and gets
/// its stored replies. Used only on the connection's event loop.</remarks>
internal sealed class Arrival
{
    private readonly Connection _client;
    private readonly KeepRequest _keep;
    private readonly InputPosition _input;
    private readonly Journal? _journal;
    private readonly CheckpointWriter? _checkpoints;
    private readonly int _term;
    private Outcome.Logged? _logged;
    private bool _isRebuilt;
    private bool _hasBegun; // a command that gets a reply

    private Arrival(Connection client, Guard guard, KeepRequest keep, Outcome outcome, Terms terms)
    {
        (_client, _keep, _term) = (client, keep, terms.Term);
        _input = new(keep.Progress.Origin);
        _logged = outcome as Outcome.Logged;
        _journal = terms is { IsRelayed: true, WritesReceipts: true }
            ? new(client, guard, keep, _input, _term)
            : null;
        _checkpoints = terms.IsRelayed ? new(client, guard, keep, _input, _journal) : null;
        (client.Journal, client.SilentCommands) = (_journal, keep.Silent);
    }

    /// <summary>The LSN for the <see cref="Acceptance"/>.</summary>
    public ulong Lsn => _journal?.Lsn ?? 0;

    public bool HasCheckpoints => _checkpoints is not null;

    /// <summary>The client has not been told yet what became of the input that an earlier primary got.</summary>
    public bool IsResuming => _keep.Resumes && (!_isRebuilt || _logged is not null);

    /// <summary>How much of the input that was sent to an earlier primary has not run here yet.</summary>
    public long DoubtfulBytes => _keep.Resumes ? _keep.Progress.Doubtful - _input.Consumed : 0;

    /// <summary>A final checkpoint would say that the unanswered input has run nowhere. A relay can do without one.</summary>
    public bool MayLeave => !IsResuming && !(HasCheckpoints && DoubtfulBytes > 0);

    /// <summary>Null if the connection must be closed.</summary>
    public static Arrival? Admit(Connection client, Guard guard, KeepRequest keep, Terms terms)
    {
        var wasClosedInThisEpoch = keep.After > 0 && keep.After >= terms.Epoch;
        var outcome = keep.Resumes ? OutcomeOf(keep, client.Context.Store.Log, terms) : new Outcome.NotLogged();
        return wasClosedInThisEpoch || outcome is Outcome.Unknown ? null : new(client, guard, keep, outcome, terms);
    }

    /// <summary>What follows in the output are the connection's replies.</summary>
    public void Accepted() => _journal?.Start();

    /// <summary>Once the session is rebuilt, consumes what has run before. Null if the rest may run.</summary>
    public LoopState? Skip(ref int start, int end)
    {
        if (!_isRebuilt && _client.SilentCommands == 0)
        {
            _isRebuilt = true;
            _journal?.Rebuilt();
        }

        if (!_isRebuilt || _logged is not { } logged)
        {
            return null;
        }

        if (logged.Input < _input.Consumed || logged.Login != Journal.LoginOf(_client))
        {
            return LoopState.Abort;
        }

        var count = (int)Math.Min(end - start, logged.Input - _input.Consumed);
        start += count;
        _input.Consumed += count;
        if (_input.Consumed < logged.Input)
        {
            return LoopState.Hungry;
        }

        Answer(logged);
        return null;
    }

    /// <summary>Call it before each command, with its place in the batch.</summary>
    public void Begin(int from, int to)
    {
        _input.Begin(from, to);
        _journal?.BeginCommand();
        var isDoubtful = _keep.Resumes && _input.CommandEnd <= _keep.Progress.Doubtful;
        _client.Repetition = isDoubtful ? Repetition.Possible : Repetition.None;
        _client.Waited = _hasBegun ? default : _keep.Waited;
    }

    /// <summary>Call it after each command's reply.</summary>
    public void Answered(bool wasSilent)
    {
        _hasBegun |= !wasSilent;
        _input.Answered(isInTransaction: _client.Transaction is not null);
    }

    /// <summary>Counts a batch that has run, and writes its checkpoint.</summary>
    public void Ran(int bytes, LoopState state, bool isParked)
    {
        _input.Consumed += bytes;

        // Until then the relay's own request describes the connection best.
        var awaitsReply = _keep.Waited > TimeSpan.Zero && !_hasBegun && _client.Blocked is null;
        if (IsResuming || awaitsReply)
        {
            return;
        }

        if (state is LoopState.Hungry or LoopState.Full || isParked)
        {
            _checkpoints?.Answered();
        }
        else if (state == LoopState.Deferred)
        {
            _checkpoints?.Waiting();
        }
        else if (state == LoopState.Closing)
        {
            _checkpoints?.Closing();
        }
    }

    public bool Refresh() => !IsResuming && _checkpoints?.Refresh() == true;

    public void Release(Session session) => _checkpoints!.Release(session);

    private static Outcome OutcomeOf(KeepRequest keep, KeyLog? log, Terms terms)
    {
        var mayHaveLostRecords = !terms.WritesReceipts || terms.LossyEpoch > keep.After;
        var (_, replied, delivered, lsn, _) = keep.Progress;
        return log is null || mayHaveLostRecords
            ? new Outcome.Unknown()
            : log.OutcomeOf(Journal.IdOf(keep.Token), replied, delivered, lsn);
    }

    private void Answer(Outcome.Logged logged)
    {
        (_logged, _hasBegun) = (null, true);
        if (_client.Transaction is not null)
        {
            _client.Transaction = null;
            _input.Answered(isInTransaction: false);
        }

        if (logged.Session.Length > 0)
        {
            Session.Restore(_client, logged.Session);
            _journal?.Restored();
        }

        var lsn = _client.WrittenLsn = _client.Context.Store.LastLsn;
        _client.DependsOn(lsn, _term);
        _client.Output.Raw(logged.Replies);
    }

    /// <summary>The primary's state when the connection arrives.</summary>
    /// <param name="Term">The gate's term.</param>
    /// <param name="Epoch">The gate's epoch.</param>
    /// <param name="WritesReceipts">The next primary will have every acknowledged record, and reads its notes.</param>
    /// <param name="LossyEpoch">The last epoch that may have begun without some acknowledged records.</param>
    /// <param name="IsRelayed">False if the client's socket is on this node.</param>
    internal readonly record struct Terms(int Term, ulong Epoch, bool WritesReceipts, ulong LossyEpoch, bool IsRelayed);
}
