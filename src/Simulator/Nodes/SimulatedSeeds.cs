using Trefoil.ControlPlane;
using Trefoil.ControlPlane.Seeds;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Nodes;

/// <summary>Drives <see cref="SeedDiscovery"/> for one process, as <c>SeedMeeting</c> does in a real node.</summary>
internal sealed class SimulatedSeeds
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly IDisk _disk;
    private readonly uint _life;
    private readonly SeedDiscovery? _discovery;
    private FoundingVote? _vote;

    public SimulatedSeeds(SimulatedNode node, IDisk disk, IReadOnlyList<HostPort> seeds, Prng random)
    {
        (_node, _world, _disk, _life) = (node, node.World, disk, node.Life);
        if (seeds.Count > 0)
        {
            _vote = FoundingVote.Load(disk) ?? throw node.Refused("its founding vote is damaged");
            _discovery = new SeedDiscovery(seeds, mayFound: true, _vote, random);
            After(Pause, Poll);
        }
    }

    private SeedAnswer Answer()
    {
        var (id, topology) = (_node.Identity.Node, _node.Replica.Topology);
        var peer = new MeetPeer(
            id, topology.ClusterId, Simulation.ClusterName, topology.Machines.Count, 0, _node.ControlAddress);
        return new SeedAnswer(_node.RespAddress, peer, SeedDiscovery.Published(_vote, topology, 0));
    }

    private void Poll()
    {
        var targets = _discovery!.Targets;
        var replies = new SortedDictionary<int, SeedAnswer?>();
        var isOver = false;
        After(Timeout, End);
        foreach (var seed in targets.Select(address => _world.NodeAt(address.Host)).OfType<SimulatedNode>())
        {
            _world.Network.Send(_world.Now, _node.Index, seed.Index, () =>
            {
                var reply = seed is { Up: true, IsPaused: false } ? seed.Discovery!.Answer() : null;
                _world.Network.Send(_world.Now, seed.Index, _node.Index, () =>
                {
                    if (replies.TryAdd(seed.Index, reply) && replies.Count == targets.Count)
                    {
                        After(TimeSpan.Zero, End);
                    }
                });
            });
        }

        void End()
        {
            if (!isOver)
            {
                isOver = true;
                Perform(_discovery.Decide(Answer(), [.. replies.Values.OfType<SeedAnswer>()]));
            }
        }
    }

    private void Perform(SeedDecision decision)
    {
        if (decision.Vote != _vote)
        {
            try
            {
                decision.Vote.Save(_disk);
            }
            catch (IOException)
            {
                _world.Faults.CrashAndRestart(_node);
                return;
            }

            _vote = decision.Vote;
            _world.Note("note", _node.Index, -1, _vote.Round, $"founding vote: {_vote}");
        }

        if (decision.Founds)
        {
            _world.Lifecycle!.Elected(_node);
            _node.Post(new ControlInput.Found(decision.Vote.WonAmong));
        }

        if (decision.Join is { } member && !_world.Workload.Awaits(node => node == _node))
        {
            _world.Workload.Ask(_node, "MEET", token => new ControlInput.Meet(token, member.Peer));
        }

        if (Answer().Peer.Members <= 1)
        {
            After(Pause, Poll);
        }
    }

    private void After(TimeSpan delay, Action action) => _world.Queue.At(_world.Now + delay, () =>
    {
        if (_node.Life == _life && !_node.PostponedWhilePaused(action))
        {
            action();
        }
    });
}
