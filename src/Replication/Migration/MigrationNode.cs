using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Replication.Migration;

/// <summary>One node's part in its shard's migrations: as source, as target, and in the cleanup afterwards.</summary>
/// <remarks>
/// <para>A pure, synchronous core with one owner. <see cref="Handle"/> takes inputs; call <see cref="Tick"/> after each
/// batch to advance time and act on them. Both append effects to be performed in list order. <c>now</c> is monotonic
/// time since start. The slots are called directly, because the next message depends on their contents.</para>
/// <para>The topology drives everything. All state belongs to one attempt of one migration and one epoch of this node's
/// shard, and is dropped when either ends. Nothing else ends a freeze, not even a timeout.</para></remarks>
internal sealed partial class MigrationNode
{
    private static readonly TimeSpan SyncPoll = TimeSpan.FromMilliseconds(1);

    private readonly MigrationConfig _config;
    private readonly IMigratingSlots _slots;
    private readonly TokenBucket _bucket;
    private readonly DutyCycle _duty;
    private List<Export> _exports = [];
    private List<Import> _imports = [];
    private List<Cleaning> _cleanings = [];
    private Topology _topology = Topology.Empty;
    private ShardRecord? _shard;
    private (ulong Epoch, ulong Lsn) _heldBy;
    private ulong _serving;
    private ulong _epoch;
    private ulong _token;
    private int _resting;
    private TimeSpan _now;
    private TimeSpan _wakeAt = TimeSpan.MaxValue;

    /// <summary>Starts with no migrations, and stays idle until it serves an epoch in the topology.</summary>
    public MigrationNode(NodeId self, MigrationConfig config, IMigratingSlots slots, TimeSpan now)
    {
        (Self, _config, _slots, _now) = (self, config, slots, now);
        _bucket = new TokenBucket(config.Burst, now);
        _duty = new DutyCycle(now);
    }

    /// <summary>This node's id.</summary>
    public NodeId Self { get; }

    /// <summary>When <see cref="Tick"/> next has something to do; in the past if it has more to do at once.</summary>
    public TimeSpan Deadline => IsActive ? _wakeAt : TimeSpan.MaxValue;

    /// <summary>All that this node does waits for the duty cycle. News of the WAL can wait for the deadline.</summary>
    internal bool IsResting => _resting > 0 && _resting == _exports.Count(export => export.Running is not null)
        && _imports.Count + _cleanings.Count == 0;

    /// <summary>This node serves the topology's current epoch, to which all state here belongs.</summary>
    private bool IsActive => _epoch != 0 && _serving == _epoch;

    /// <summary>The LSN that the replica set has acknowledged and this node has synced. A move is final, so a power
    /// failure must neither lose moved keys at the target nor restore them at the source.</summary>
    private ulong Held
    {
        get
        {
            var acknowledged = _heldBy.Epoch == _epoch ? _heldBy.Lsn : 0;
            var synced = _slots.Synced(acknowledged);
            WakeBy(synced < acknowledged ? _now + SyncPoll : TimeSpan.MaxValue);
            return synced;
        }
    }

    /// <summary>Takes one input. Call <see cref="Tick"/> after each batch of them.</summary>
    public void Handle(TimeSpan now, MigrationInput input, List<MigrationEffect> effects)
    {
        Advance(now);
        switch (input)
        {
            case MigrationInput.TopologyChanged changed:
                Show(changed.Topology, effects);
                break;
            case MigrationInput.Serving serving:
                _serving = serving.Epoch;
                Settle(effects);
                break;
            case MigrationInput.Held held:
                _heldBy = (held.Epoch, held.Lsn);
                break;
            case MigrationInput.Peer peer when IsActive:
                HandlePeer(peer.From, peer.Message);
                break;
            case MigrationInput.Refused refused:
                TakeRefusal(refused, effects);
                break;
            case MigrationInput.Settings settings:
                _bucket.Set(settings.BytesPerSecond, _now);
                break;
        }

        _wakeAt = _now;
    }

    /// <summary>Advances time and does bounded work. <see cref="Deadline"/> shows whether more is left.</summary>
    public void Tick(TimeSpan now, List<MigrationEffect> effects)
    {
        Advance(now);
        _resting = 0;
        if (!IsActive || _exports.Count + _imports.Count + _cleanings.Count == 0)
        {
            _wakeAt = TimeSpan.MaxValue;
            return;
        }

        _wakeAt = _now + _config.Housekeeping;
        StepImports(effects);
        StepExports(effects);
        StepCleanings(effects);
    }

    /// <summary>The status of each of this node's migrations.</summary>
    public MigrationStatus Status() => IsActive && _exports.Count + _imports.Count + _cleanings.Count > 0
        ? new MigrationStatus([.. _exports.Select(StatusOf), .. _imports.Select(StatusOf), .. _cleanings.Select(StatusOf)])
        : MigrationStatus.Empty;

    private void Show(Topology topology, List<MigrationEffect> effects)
    {
        if (topology.ClusterId == _topology.ClusterId && topology.Version < _topology.Version)
        {
            return;
        }

        var isOtherCluster = topology.ClusterId != _topology.ClusterId;
        _topology = topology;
        _shard = topology.ShardOf(Self);
        if (isOtherCluster)
        {
            Forget(effects);
        }

        Settle(effects);
    }

    /// <summary>Reconciles with the topology: ended migrations first, then new ones if this node serves.</summary>
    private void Settle(List<MigrationEffect> effects)
    {
        var leads = _shard is { IsElecting: false } shard && shard.Primary == Self ? shard.Epoch : 0;
        if (_epoch != leads)
        {
            Forget(effects);
        }

        if (leads != 0 && _serving == leads)
        {
            _epoch = leads;
        }

        var (exports, imports, cleanings) = (new List<Export>(), new List<Import>(), new List<Cleaning>());
        foreach (var record in _topology.Migrations)
        {
            var export = _exports.Find(each => each.Record.Id == record.Id);
            var import = _imports.Find(each => each.Record.Id == record.Id);
            if (_cleanings.Find(each => each.Record.Id == record.Id) is { } cleaning)
            {
                if (!record.IsClean)
                {
                    cleanings.Add(cleaning);
                }
            }
            else if (record.State != MigrationState.Running)
            {
                End(record, export, import, cleanings, effects);
            }
            else if (_shard is not null && record.Source == _shard.Id && (export is not null || IsActive))
            {
                exports.Add(Follow(export ?? new Export(record, _now), record, effects));
            }
            else if (_shard is not null && record.Target == _shard.Id && (import is not null || IsActive))
            {
                imports.Add(Follow(import ?? new Import(record), record));
            }
        }

        // A migration that left the topology, or no longer involves this shard, has ended too.
        _exports.Where(export => _topology.FindMigration(export.Record.Id) is null).ToList().ForEach(export => EndAttempt(export, effects));
        _imports.Where(import => _topology.FindMigration(import.Record.Id) is null).ToList().ForEach(EndAttempt);
        (_exports, _imports, _cleanings) = (exports, imports, cleanings);
    }

    /// <summary>On completion or abort, commands resume at the slots' owner and the other side cleans up.</summary>
    private void End(MigrationRecord record, Export? export, Import? import, List<Cleaning> cleanings, List<MigrationEffect> effects)
    {
        if (export is not null)
        {
            EndAttempt(export, effects);
        }

        if (import is not null)
        {
            EndAttempt(import);
        }

        if (export is not null || import is not null)
        {
            var isDone = record.State == MigrationState.Completed;
            Note(isDone ? MigrationEvent.Completed : MigrationEvent.Aborted, record, record.Message, effects);
        }

        if (_epoch == 0 || record.Cleaner.IsNone || record.Cleaner != _shard!.Id)
        {
            return;
        }

        // In the first attempt only this process could import keys, and it must not remove keys that it never imported.
        var isUntouched = record.State == MigrationState.Aborted && record.Attempt == 1 && record.TargetEpoch == _epoch && import is not { MayHoldKeys: true };
        cleanings.Add(new Cleaning(record, record.Cleaner == record.Source ? MigrationRole.Export : MigrationRole.Import, !isUntouched)
        {
            LongestFreeze = export?.LongestFreeze ?? default,
        });
    }

    /// <summary>The epoch or the cluster has ended. That voids all attempts, so frozen slots may thaw.</summary>
    private void Forget(List<MigrationEffect> effects)
    {
        _exports.ForEach(export => EndAttempt(export, effects));
        _imports.ForEach(EndAttempt);
        (_exports, _imports, _cleanings, _epoch) = ([], [], [], 0);
    }

    private void HandlePeer(NodeId from, MigrationMessage message)
    {
        if (_topology.FindMigration(message.Migration) is not { State: MigrationState.Running } record || record.Attempt != message.Attempt
            || !_topology.IsCurrent(record))
        {
            return;
        }

        if (message is MigrationMessage.Ack ack)
        {
            if (_exports.Find(each => each.Record.Id == record.Id) is { } export && from == _topology.FindShard(record.Target)!.Primary)
            {
                TakeAck(export, ack);
            }
        }
        else if (_imports.Find(each => each.Record.Id == record.Id) is { Running: not null } import && from == _topology.FindShard(record.Source)!.Primary)
        {
            Receive(import, import.Running, message);
        }
    }

    private void StepCleanings(List<MigrationEffect> effects)
    {
        foreach (var cleaning in _cleanings)
        {
            if (!cleaning.IsDone)
            {
                cleaning.ClearedLsn = _slots.Clear([cleaning.Next(_config.ClearSlots)]);
                _wakeAt = _now;
                if (cleaning.IsDone)
                {
                    Note(MigrationEvent.Cleared, cleaning.Record, $"{cleaning.Record.SlotCount} slots at {cleaning.ClearedLsn}", effects);
                }
            }
            else if (Held >= cleaning.ClearedLsn)
            {
                Want(cleaning.Pending, new MigrationProposal.Clean(cleaning.Record.Id, _epoch), cleaning.Record,
                    effects);
            }
        }
    }

    private void Advance(TimeSpan now)
    {
        _now = now > _now ? now : _now;
        _duty.Advance(_now);
    }

    private void WakeBy(TimeSpan at) => _wakeAt = at < _wakeAt ? at : _wakeAt;
}
