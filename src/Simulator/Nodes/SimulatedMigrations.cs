using Trefoil.ControlPlane.Replicas;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Replication.Migration;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>A member's <see cref="MigrationRound"/>, with the world in place of its driver's thread and sockets.</summary>
internal sealed class SimulatedMigrations(SimulatedMember member, Simulation world, Prng random) : IMigrationPort
{
    private readonly SimulatedNode _node = member.Node;
    private MigrationRound? _round;
    private SimulatedDriver<MigrationInput>? _driver;
    private ulong _taken; // the LSN of the last import's records

    TimeSpan IMigrationPort.Now => _node.Clock.Now;

    long IMigrationPort.WallMs => _node.Clock.WallMs;

    /// <summary>True if a command on this slot would run here now.</summary>
    public bool Executes(int slot) => member.Keys.Answers && member.Keys.Server.Member.View.Owns(slot)
        && member.Keys.Store.Table(slot) is { IsHeld: false, IsFenced: false };

    public void Start(Topology first)
    {
        var round = _round = new MigrationRound(Create, first, member.Id, this);
        _driver = new(member, random, batch =>
        {
            round.Run(batch);
            return round.WakesAt;
        });
        _driver.Ring();
    }

    public void Follow(Topology topology) => RingIf(_round!.Follow(topology, member.Id));

    public void Report(ReplicaStatus status) => RingIf(_round!.Report(status.MigratingEpoch, status.HeldLsn));

    public void LogGrew() => RingIf(_round!.LogGrew());

    void IMigrationPort.Propose(Func<RequestId, TopologyCommand> build, Func<CommandResult, MigrationInput?> translate) =>
        _driver!.Propose(build, translate);

    void IMigrationPort.Note(MigrationEvent what, string detail)
    {
        world.Note("move", _node.Index, -1, (ulong)what, $"{what}: {detail}");
        world.Counts.Add(SimulationCounts.Progress.SlotsFrozen, what == MigrationEvent.Frozen ? 1 : 0);
        world.Counts.Add(SimulationCounts.Progress.SlotsCleared, what == MigrationEvent.Cleared ? 1 : 0);
    }

    void IMigrationPort.Reported(MigrationStatus status, TimeSpan now) => member.Keys.Server.Moves.Publish(status, now);

    MigrationInput? IMigrationPort.Inspect(MigrationInput input) => world.Sabotage.Told(_node, input);

    void IMigrationPort.Inspect(List<MigrationEffect> effects) => world.Sabotage.Wanted(_node, effects);

    /// <summary>The process may crash between any two effects.</summary>
    void IMigrationPort.Performed(MigrationEffect effect)
    {
        if (effect is MigrationEffect.Propose propose)
        {
            world.Note("move", _node.Index, -1, propose.Token, $"propose {propose.Proposal}");
            JudgeCompletion(propose.Proposal);
        }

        world.Steps.Reached(_node, effect);
        if (!member.Up)
        {
            throw new IOException("The process has ended.");
        }
    }

    void IMigrationPort.Send(Topology topology, NodeId from, NodeId to, MigrationMessage message)
    {
        if (MemberRoute.In(topology, from, to) is not { } route || world.NodeAt(route.Address.Host) is not { } target)
        {
            return;
        }

        var writer = new ByteWriter();
        MigrationCodec.Write(writer, message);
        var bytes = writer.ToArray();
        world.Note("move", _node.Index, target.Index, Trace.HashOf(bytes), message);
        world.Network.Send(world.Now, _node.Index, target.Index, bytes, whole =>
        {
            if (target.Members.Find(route.Hosted) is { Up: true } receiver)
            {
                receiver.Migrations.Receive(route, whole);
            }
        }, channel: Channel.Bulk);
    }

    private void Receive(MemberRoute route, ReadOnlyMemory<byte> bytes)
    {
        if (_round!.IsMember(route.Cluster, route.From))
        {
            var message = MigrationCodec.Read(bytes) ?? throw new OracleViolation($"n{_node.Index} cannot read a message");
            _driver!.Post(new MigrationInput.Peer(route.From, message));
        }
    }

    private MigrationNode Create(NodeId self, TimeSpan now)
    {
        member.Keys.Slots.Forget();
        var slots = new PassingSlots(member.Keys.Slots) { AfterCommit = lsn => _taken = lsn };
        return new MigrationNode(self, world.Plan.Migration, world.Sabotage.Slots(_node, slots), now);
    }

    private void RingIf(bool isRoundDue)
    {
        if (isRoundDue)
        {
            _driver!.Ring();
        }
    }

    /// <summary>Skips concurrent imports, because the log's end may belong to another one.</summary>
    private void JudgeCompletion(MigrationProposal proposal)
    {
        var topology = member.Replica.Topology;
        if (proposal is MigrationProposal.Complete && member.Replica.Shard is { } shard
            && topology.Migrations.Count(record => record.State == MigrationState.Running && record.Target == shard.Id) == 1)
        {
            world.Oracles.Shards.Completes(member, shard, _taken);
        }
    }
}
