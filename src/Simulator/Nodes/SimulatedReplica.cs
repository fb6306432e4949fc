using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Replicas;
using Trefoil.KeyValue.Replication;
using Trefoil.Primitives;
using Trefoil.Replication;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>A member's <see cref="ReplicaRound"/>, with the world in place of its driver's thread and sockets.</summary>
internal sealed class SimulatedReplica(SimulatedMember member, Simulation world, Prng random) : IReplicaPort
{
    private readonly SimulatedNode _node = member.Node;
    private ReplicaRound? _round;
    private ServedKeys? _keys;
    private SimulatedDriver<ReplicaInput>? _driver;
    private Topology _newest = Topology.Empty;
    private bool _isBehind; // a topology that concerns the round waits for it

    public ReplicaNode Core => _round?.Core ?? throw new InvalidOperationException("The node was never started.");

    /// <summary>True if the gate is open and the lease is valid now.</summary>
    public bool Answers => member.Keys.Answers;

    /// <summary>The node's shard according to its own topology; null until it is in one.</summary>
    public ShardRecord? Shard => Topology.ShardOf(member.Id);

    public ClusterId Cluster => Topology.ClusterId;

    /// <summary>The newest topology whose shard the core has seen.</summary>
    public Topology Topology { get; private set; } = Topology.Empty;

    /// <summary>True while it sends or receives a snapshot.</summary>
    public bool IsCopying => _round?.Status is { } status
        && (status.Syncing || status.Followers.Any(follower => follower.State == FollowerState.SendSnapshot));

    /// <summary>A primary whose replicas are all lost waits until they are replaced or forgotten.</summary>
    public bool AwaitsOperator => Core.Status().LacksCopies
        && ShardView.Of(Topology, member.Id) is { Members.Count: > 1 } shard
        && world.Members.All(each => each == member || each.Node.Gone || !shard.Members.Contains(each.Id));

    TimeSpan IReplicaPort.Now => _node.Clock.Now;

    public void Start(Topology first)
    {
        var (server, replica) = (member.Keys.Server, member.Keys.Replica);
        var log = world.Sabotage.Log(_node, world.Oracles.Shards.Watch(member, replica));
        var config = world.Plan.Replication.ForNode(_node.Identity.BootEpoch) with
        {
            FirstNumber = member.FirstNumber,
        };
        server.Gate.ConfirmsReplies = world.ConfirmsReads;
        _keys = new ServedKeys(server.Gate, replica, server.Replication);
        var watched = world.Sabotage.Keys(member, new WatchedKeys(_keys, member, world));
        var round = _round = new ReplicaRound(new(member.Id, config, log, _node.Clock.Now), first, watched, this);
        var driver = _driver = new(member, random, Run);
        server.Gate.Unconfirmed = driver.Ring;
        replica.OnAppended(() =>
        {
            if (member.Up && round.TryShip())
            {
                driver.WakeAt(round.WakesAt);
                _keys.RoundEnded();
            }
            else if (member.Up)
            {
                driver.Ring();
            }

            member.Migrations.LogGrew();
        });
        Topology = _newest = first;
        _isBehind = true;
        driver.Ring();
    }

    public void Follow(Topology topology)
    {
        _newest = topology;
        if (_round!.Follow(topology, member.Id))
        {
            _isBehind = true;
            _driver!.Ring();
        }
        else if (!_isBehind)
        {
            Topology = topology;
        }
    }

    public void Lease(ControlEffect.Lease lease)
    {
        if (_keys!.TakeLease(lease.Epoch, lease.Promised.Ticks, lease.Until.Ticks, _round!.Status) is { } input)
        {
            Post(input);
        }
    }

    public void Post(ReplicaInput input)
    {
        if (member.Up)
        {
            _driver!.Post(input);
        }
    }

    long IReplicaPort.TimestampOf(TimeSpan time) => time.Ticks;

    void IReplicaPort.Control(ControlInput input) => member.Post(input);

    void IReplicaPort.Propose(Func<RequestId, TopologyCommand> build, Func<CommandResult, ReplicaInput?> translate) =>
        _driver!.Propose(build, translate);

    void IReplicaPort.HandedOver(ulong token, string? error)
    {
        world.Counts.Add(SimulationCounts.Progress.HandedOver, error is null ? 1 : 0);
        member.Keys.Cluster.Answered(token, error is null ? CommandResult.Ok : new CommandResult.Refused("ERR " + error));
    }

    void IReplicaPort.Note(ReplicaEvent what, string detail)
    {
        world.Counts.Add(SimulationCounts.Progress.Dropped, what == ReplicaEvent.Dropped ? 1 : 0);
        world.Note("replica", member.Index, -1, (ulong)what, $"{what}: {detail}");
    }

    void IReplicaPort.Fatal(string reason) => throw new OracleViolation($"n{_node.Index} cannot follow: {reason}");

    ReplicaInput? IReplicaPort.Inspect(ReplicaInput input) => world.Sabotage.Told(_node, input);

    void IReplicaPort.Inspect(List<ReplicaEffect> effects) => world.Sabotage.Wanted(_node, effects);

    void IReplicaPort.Send(MemberRoute route, ReplicaMessage message)
    {
        if (world.NodeAt(route.Address.Host) is not { } to)
        {
            return;
        }

        if (HeldAccordingTo(message, route.Cluster) is { } held)
        {
            world.Oracles.Shards.Said(member, held);
        }

        if (message is ReplicaMessage.SnapshotPart { Offset: 0 } or ReplicaMessage.Rewind)
        {
            world.Faults.CopyBegins(_node, to);
        }

        var writer = new ByteWriter();
        ReplicaCodec.Write(writer, message);
        var (life, from) = (member.Life, new PeerIdentity(route.From, route.Cluster, _node.ControlAddress));
        world.Network.Send(world.Now, _node.Index, to.Index, writer.ToArray(), bytes =>
        {
            if (to.Members.Find(route.Hosted) is { Up: true } receiver)
            {
                receiver.Replica.Receive(from, bytes);
                if (message is ReplicaMessage.Hello && life == member.Life)
                {
                    world.Oracles.Shards.Greeted(member);
                }
            }
            else if (!to.Up && life == member.Life)
            {
                Post(new ReplicaInput.Unreachable(route.To));
            }
        }, channel: Channel.Bulk);
    }

    /// <summary>How far a message says that this member holds its primary's log. A hello says nothing of syncs.</summary>
    private ulong? HeldAccordingTo(ReplicaMessage message, ClusterId cluster) => (message, world.Plan.AckDurable) switch
    {
        (ReplicaMessage.Ack ack, true) => ack.DurableLsn,
        (ReplicaMessage.Ack ack, false) => ack.ReceivedLsn,
        (ReplicaMessage.Hello hello, false) when hello.History.LastEpoch(cluster) == hello.Epoch => hello.LastLsn,
        _ => null,
    };

    /// <summary>A reader thread runs a round at once, unless more messages come in the same read.</summary>
    private void Receive(PeerIdentity from, ReadOnlyMemory<byte> bytes)
    {
        if (!_round!.IsMember(from))
        {
            return;
        }

        var message = ReplicaCodec.Read(bytes) ?? throw new OracleViolation($"n{_node.Index} cannot read a message");
        var input = new ReplicaInput.Peer(from.Node, message);
        if (random.Chance(0.8))
        {
            _driver!.Handle(input);
        }
        else
        {
            _driver!.Post(input);
        }
    }

    private TimeSpan Run(List<ReplicaInput> batch)
    {
        Topology = _newest;
        _isBehind = false;
        _round!.Run(batch);
        _keys!.RoundEnded();
        return _round.WakesAt;
    }
}
