using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication.Migration;

/// <summary>Runs a <see cref="MigrationNode"/>: tells it what has changed, gives it inputs and performs its effects.</summary>
/// <remarks>A node's driver and the simulator both run this. <see cref="Run"/> has one owner. Other threads leave it
/// their newest state, and learn whether a round must follow.</remarks>
internal sealed class MigrationRound
{
    /// <summary>The setting that limits how fast each node copies slots, in bytes per second.</summary>
    public const string RateSetting = "migration_rate";

    private readonly Func<NodeId, TimeSpan, MigrationNode> _create;
    private readonly IMigrationPort _port;
    private readonly List<MigrationEffect> _effects = [];
    private MigrationNode _core;
    private volatile Place _newest;
    private volatile Standing _standing = Standing.None;
    private volatile bool _hasGrown;
    private volatile bool _isBusy;
    private Place? _seen;
    private Standing _seenStanding = Standing.None;

    /// <summary><paramref name="create"/> makes the core, and another one when the member gets a new id.</summary>
    public MigrationRound(Func<NodeId, TimeSpan, MigrationNode> create, Topology topology, NodeId self, IMigrationPort port)
    {
        _create = create;
        _port = port;
        _newest = new Place(topology, self);
        _core = create(self, port.Now);
    }

    /// <summary>When the next round is due if nothing else happens; the maximum while no slot moves.</summary>
    public TimeSpan WakesAt => _core.Deadline;

    /// <summary>Takes a topology that commands already see, and this member's id. True if a round must follow.</summary>
    public bool Follow(Topology topology, NodeId self)
    {
        var (before, selfBefore) = _newest;
        _newest = new Place(topology, self);
        var isElsewhere = selfBefore != self || before.ClusterId != topology.ClusterId;
        var hasOtherMigrations = !ReferenceEquals(before.Migrations, topology.Migrations);
        var hasOtherConditions = !ReferenceEquals(before.Shards, topology.Shards)
            || !ReferenceEquals(before.Settings, topology.Settings);
        return isElsewhere || hasOtherMigrations || (hasOtherConditions && topology.Migrations.Count > 0);
    }

    /// <summary>Takes the epoch that this member serves (0 for none), and the last LSN that its replica set holds.
    /// True if a round must follow.</summary>
    public bool Report(ulong epoch, ulong heldLsn)
    {
        var before = _standing;
        var held = epoch == 0 ? 0 : heldLsn;
        if (before.Epoch == epoch && before.HeldLsn == held)
        {
            return false;
        }

        _standing = new Standing(epoch, held);
        return _isBusy || epoch != before.Epoch;
    }

    /// <summary>Notes that the log has grown. True if a round must follow.</summary>
    public bool LogGrew()
    {
        if (!_isBusy || _hasGrown)
        {
            return false;
        }

        _hasGrown = true;
        return true;
    }

    /// <summary>Whether a message from this peer may become an input.</summary>
    public bool IsMember(ClusterId cluster, NodeId peer) =>
        _newest.Topology is var topology && topology.ClusterId == cluster && topology.Find(peer) is not null;

    /// <summary>Handles a batch of inputs, and then copies a bounded amount.</summary>
    /// <exception cref="IOException">The disk failed: the process must end.</exception>
    public void Run(List<MigrationInput> batch)
    {
        ShowTopology();
        ShowReplication();
        foreach (var input in batch)
        {
            Hand(input);
        }

        _core.Tick(_port.Now, _effects);
        PerformAll();
        var status = _core.Status();
        _isBusy = status.Migrations.Count > 0 && !_core.IsResting;
        _port.Reported(status, _port.Now);
    }

    private static long RateOf(Topology topology) =>
        long.TryParse(topology.SettingOf(RateSetting), NumberStyles.None, CultureInfo.InvariantCulture, out var rate)
            ? rate
            : 0;

    private static TopologyCommand CommandOf(RequestId id, MigrationProposal proposal, long nowMs) => proposal switch
    {
        MigrationProposal.Restart restart =>
            new TopologyCommand.RestartMigration(id, restart.Migration, restart.Attempt, restart.Reason, nowMs),
        MigrationProposal.Complete complete =>
            new TopologyCommand.CompleteMigration(id, complete.Migration, complete.Attempt, nowMs),
        MigrationProposal.Abort abort => new TopologyCommand.AbortMigration(id, abort.Migration, abort.Reason, nowMs),
        MigrationProposal.Clean clean => new TopologyCommand.CleanMigration(id, clean.Migration, clean.Epoch),
        _ => throw new ArgumentException($"No command for {proposal}.", nameof(proposal)),
    };

    private void ShowTopology()
    {
        var newest = _newest;
        if (ReferenceEquals(newest, _seen))
        {
            return;
        }

        if (newest.Self != _core.Self)
        {
            _core = _create(newest.Self, _port.Now);
            _seenStanding = Standing.None;
        }

        _seen = newest;
        Hand(new MigrationInput.Settings(RateOf(newest.Topology)));
        Hand(new MigrationInput.TopologyChanged(newest.Topology));
    }

    private void ShowReplication()
    {
        var standing = _standing;
        if (standing.Epoch != _seenStanding.Epoch)
        {
            Hand(new MigrationInput.Serving(standing.Epoch));
        }

        if (standing != _seenStanding && standing.Epoch != 0)
        {
            Hand(new MigrationInput.Held(standing.Epoch, standing.HeldLsn));
        }

        _seenStanding = standing;
        if (_hasGrown)
        {
            _hasGrown = false;
            Hand(new MigrationInput.Appended());
        }
    }

    private void Hand(MigrationInput input)
    {
        if (_port.Inspect(input) is { } inspected)
        {
            _core.Handle(_port.Now, inspected, _effects);
        }

        PerformAll();
    }

    private void PerformAll()
    {
        _port.Inspect(_effects);
        foreach (var effect in _effects)
        {
            switch (effect)
            {
                case MigrationEffect.Send send:
                    _port.Send(_seen!.Topology, _core.Self, send.To, send.Message);
                    break;
                case MigrationEffect.Propose propose:
                    Propose(propose.Token, propose.Proposal, _port.WallMs);
                    break;
                case MigrationEffect.Note note:
                    _port.Note(note.Event, note.Detail);
                    break;
            }

            _port.Performed(effect);
        }

        _effects.Clear();
    }

    /// <summary>The core hears only of a definite refusal. It learns any other outcome from the topology.</summary>
    private void Propose(ulong token, MigrationProposal proposal, long nowMs) => _port.Propose(
        id => CommandOf(id, proposal, nowMs),
        result => result is CommandResult.Refused { Error: not Refusals.OutcomeUnknown } refused
            ? new MigrationInput.Refused(token, refused.Error)
            : null);

    private sealed record Place(Topology Topology, NodeId Self);

    private sealed record Standing(ulong Epoch, ulong HeldLsn)
    {
        public static Standing None { get; } = new(0, 0);
    }
}
