using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>A key member of a machine: its engine, replication, migrations, clients and disk.</summary>
internal sealed class SimulatedMember
{
    /// <summary>From this bit, a token has the position of its member in <see cref="SimulatedMembers"/>.</summary>
    public const int TokenShift = 48;

    private uint _starts;
    private uint? _startedIn;

    /// <summary>The node's own member if <paramref name="hosted"/> is null.</summary>
    public SimulatedMember(SimulatedNode node, Prng random, int position = 0, NodeRecord? hosted = null)
    {
        var world = node.World;
        (Node, Hosted, Ordinal) = (node, hosted?.Id ?? NodeId.None, hosted?.Ordinal ?? 0);
        (Index, FirstToken) = (node.Index + (position * 1000), (ulong)position << TokenShift);
        Keys = new SimulatedKeys(this, world, random.Fork());
        Replica = new SimulatedReplica(this, world, random.Fork());
        Migrations = new SimulatedMigrations(this, world, random.Fork());
        var delays = new Prng((world.Options.Seed * 64) + (ulong)Index);
        Connections = new NodeConnections(world.Queue, () => world.Now, delays)
        {
            PostponedWhilePaused = node.PostponedWhilePaused,
            Dialer = _ => new VirtualRelaySocket(this),
            Sendable = (client, bytes) => world.Sabotage.Sendable(node, client, bytes),
        };
    }

    public SimulatedNode Node { get; }

    /// <summary>None for the node's own member.</summary>
    public NodeId Hosted { get; }

    public int Ordinal { get; }

    /// <summary>Unique in the world: the node's index, plus a thousand for each member before it.</summary>
    public int Index { get; }

    public ulong FirstToken { get; }

    public NodeId Id => Hosted.IsNone ? Node.Identity.Node : Hosted;

    public bool Up => Node.Up && (Hosted.IsNone || _startedIn == Node.Life);

    /// <summary>Changes when the process ends, and when a hosted member is stopped or started.</summary>
    public uint Life => Node.Life + _starts;

    /// <summary>See <c>MemberStart.FirstNumber</c>.</summary>
    public uint FirstNumber => _starts << 24;

    public SimulatedKeys Keys { get; }

    public SimulatedReplica Replica { get; }

    public SimulatedMigrations Migrations { get; }

    public NodeConnections Connections { get; }

    public void Start(Topology first, bool isOffered)
    {
        (_startedIn, _starts) = (Node.Life, Hosted.IsNone ? 0 : _starts + 1);
        Keys.Start(first, isOffered);
        Migrations.Start(first);
        Replica.Start(first);
    }

    /// <summary>Stops a hosted member that the topology no longer lists.</summary>
    public void Stop()
    {
        (_startedIn, _starts) = (null, _starts + 1);
        Keys.Crash(Storage.Files.CrashMode.KeepAll);
    }

    /// <summary>Sends an input to the node's control core, as <c>HostedClusterSource</c> and the drivers do.</summary>
    public void Post(ControlInput input) => Node.Post(
        Hosted.IsNone ? input
        : input is ControlInput.Propose propose
            ? propose with { Build = request => propose.Build(request with { Proposer = Hosted }) }
        : input with { Member = Hosted });

    /// <summary>Runs an action later while this member runs, but not while its process is paused.</summary>
    public void After(TimeSpan delay, Action action)
    {
        var life = Life;
        SimulatedKeys.InLife(Node, Node.World, delay, () =>
        {
            if (life == Life)
            {
                action();
            }
        });
    }
}
