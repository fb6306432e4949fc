using Trefoil.ControlPlane;
using Trefoil.Migration;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>A machine's migration core, slots and command gate, wired as in the production driver.</summary>
internal sealed class SimulatedMigrations
{
    /// <summary>First proposal token; above the workload and replication tokens.</summary>
    public const ulong FirstToken = 1UL << 61;

    private readonly SimulatedMember _member;
    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly Prng _random;
    private readonly List<MigrationEffect> _effects = [];
    private readonly Dictionary<ulong, ulong> _proposals = [];
    private MigrationNode? _core;
    private NodeId _self;
    private ulong _taken;
    private ulong _lastToken;
    private TimeSpan _wakeAt;
    private bool _ticking;

    public SimulatedMigrations(SimulatedMember member, Simulation world, Prng random) =>
        (_member, _node, _world, _random, _lastToken) =
            (member, member.Node, world, random, FirstToken + member.FirstToken);

    /// <summary>True if a command on this slot would run here now.</summary>
    public bool Executes(int slot) => _member.Keys.Answers && _member.Keys.Server.Member.View.Owns(slot) && !_member.Keys.Store.Table(slot).IsHeld && !_member.Keys.Store.Table(slot).IsFenced;

    public void Start()
    {
        (_wakeAt, _ticking) = (TimeSpan.MaxValue, false);
        _effects.Clear();
        _proposals.Clear();
        Create();
    }

    /// <summary>Applies a topology. If the node's id has changed, the core starts afresh.</summary>
    public void Show(Topology topology)
    {
        if (_self != _member.Id)
        {
            _member.Keys.Slots.Forget();
            Create();
        }

        Post(new MigrationInput.TopologyChanged(topology));
    }

    private void Create()
    {
        _self = _member.Id;
        var slots = new PassingSlots(_member.Keys.Slots) { AfterCommit = lsn => _taken = lsn };
        _core = new MigrationNode(_self, _world.Plan.Migration, _world.Sabotage.Slots(_node, slots), _node.Clock.Now);
        Post(new MigrationInput.Settings(_world.Plan.CopyRate));
    }

    public void Post(MigrationInput input)
    {
        if (!_member.Up || _node.PostponedWhilePaused(() => Post(input)))
        {
            return;
        }

        if (_world.Sabotage.Told(_node, input) is { } told && !_member.Keys.Guarded(() => _core!.Handle(_node.Clock.Now, told, _effects)))
        {
            return;
        }

        Perform();
        if (!_ticking && _member.Up)
        {
            _ticking = true;
            Wake(_random.Between(TimeSpan.Zero, TimeSpan.FromMicroseconds(300)));
        }
    }

    /// <summary>Handles a proposal's result. Only a definite refusal is passed on.</summary>
    public void Answered(ControlEffect.Answer answer)
    {
        if (_proposals.Remove(answer.Token, out var token) && answer.Result is CommandResult.Refused { Error: not Refusals.OutcomeUnknown } refused)
        {
            Post(new MigrationInput.Refused(token, refused.Error));
        }
    }

    private void Wake(TimeSpan delay)
    {
        var life = _member.Life;
        _world.Queue.At(_world.Now + delay, () =>
        {
            if (life == _member.Life && _member.Up)
            {
                Tick();
            }
        });
    }

    private void Tick()
    {
        if (_node.PostponedWhilePaused(Tick))
        {
            return;
        }

        _ticking = false;
        if (!_member.Keys.Guarded(() => _core!.Tick(_node.Clock.Now, _effects)))
        {
            return;
        }

        Perform();
        if (!_member.Up)
        {
            return;
        }

        _member.Keys.Server.Moves.Publish(_core!.Status(), _node.Clock.Now);
        var deadline = _node.Clock.WorldAt(_core.Deadline);
        if (deadline != TimeSpan.MaxValue && (deadline < _wakeAt || _wakeAt <= _world.Now))
        {
            _wakeAt = deadline > _world.Now ? deadline : _world.Now + TimeSpan.FromMicroseconds(100);
            Wake(_wakeAt - _world.Now);
        }
    }

    /// <summary>Performs the effects. The process may crash between any two.</summary>
    private void Perform()
    {
        _world.Sabotage.Wanted(_node, _effects);
        MigrationEffect[] effects = [.. _effects];
        _effects.Clear();
        var life = _member.Life;
        foreach (var effect in effects)
        {
            Perform(effect);
            _world.Steps.Reached(_node, effect);
            if (life != _member.Life)
            {
                return;
            }
        }
    }

    private void Perform(MigrationEffect effect)
    {
        switch (effect)
        {
            case MigrationEffect.Send send:
                Send(send);
                break;
            case MigrationEffect.Propose propose:
                _proposals[++_lastToken] = propose.Token;
                var now = _node.Clock.WallMs;
                _world.Note("move", _node.Index, -1, propose.Token, $"propose {propose.Proposal}");
                JudgeCompletion(propose.Proposal);
                _member.Post(new ControlInput.Propose(_lastToken, request => CommandFor(request, propose.Proposal, now)));
                break;
            case MigrationEffect.Note note:
                _world.Note("move", _node.Index, -1, (ulong)note.Event, $"{note.Event}: {note.Detail}");
                _world.Counts.Add(SimulationCounts.Progress.SlotsFrozen, note.Event == MigrationEvent.Frozen ? 1 : 0);
                _world.Counts.Add(SimulationCounts.Progress.SlotsCleared, note.Event == MigrationEvent.Cleared ? 1 : 0);
                break;
        }
    }

    /// <summary>Skips concurrent imports, because the log's end may belong to another one.</summary>
    private void JudgeCompletion(MigrationProposal proposal)
    {
        var topology = _member.Replica.Topology;
        if (proposal is MigrationProposal.Complete && _member.Replica.Shard is { } shard
            && topology.Migrations.Count(record => record.State == MigrationState.Running && record.Target == shard.Id) == 1)
        {
            _world.Oracles.Shards.Completes(_member, shard, _taken);
        }
    }

    private static TopologyCommand CommandFor(RequestId request, MigrationProposal proposal, long nowMs) => proposal switch
    {
        MigrationProposal.Restart restart => new TopologyCommand.RestartMigration(request, restart.Migration, restart.Attempt, restart.Reason, nowMs),
        MigrationProposal.Complete complete => new TopologyCommand.CompleteMigration(request, complete.Migration, complete.Attempt, nowMs),
        MigrationProposal.Abort abort => new TopologyCommand.AbortMigration(request, abort.Migration, abort.Reason, nowMs),
        MigrationProposal.Clean clean => new TopologyCommand.CleanMigration(request, clean.Migration, clean.Epoch),
        _ => throw new ArgumentException($"Nobody proposes {proposal}.", nameof(proposal)),
    };

    private void Send(MigrationEffect.Send send)
    {
        if (MemberDirectory.RouteTo(_member.Replica.Topology, send.To) is not var (address, hosted)
            || _world.NodeAt(address.Host) is not { } to)
        {
            return;
        }

        var writer = new ByteWriter();
        MigrationCodec.Write(writer, send.Message);
        var (bytes, cluster, self) = (writer.ToArray(), _member.Replica.Cluster, _member.Id);
        _world.Note("move", _node.Index, to.Index, Trace.HashOf(bytes), send.Message);
        _world.Network.Send(_world.Now, _node.Index, to.Index, bytes, whole =>
        {
            if (to.Members.Find(hosted) is { Up: true } member && member.Replica.Cluster == cluster
                && member.Replica.Topology.Find(self) is not null)
            {
                member.Migrations.Post(new MigrationInput.Peer(self, MigrationCodec.Read(whole) ?? throw new OracleViolation($"unreadable: {send.Message}")));
            }
        }, channel: Channel.Bulk);
    }
}
