using Trefoil.Consensus;
using Trefoil.Consensus.Machines;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Testing;

/// <summary>One run: requests on all nodes during faults, after which every node must serve requests again.</summary>
internal sealed class Scenario
{
    private const int RecoverySeconds = 60;

    private readonly World _world;
    private readonly Subject _subject;
    private readonly Network _network;
    private readonly History _history;
    private readonly Faults _faults;
    private readonly Random _commands;
    private readonly HashSet<Node> _served = [];
    private long _lastId;

    public Scenario(World world, Subject subject, int nodes)
    {
        (_world, _subject, _network, _history) = (world, subject, new(world), new(world, subject));
        (_faults, _commands) = (new(world, _network), new((int)world.Random.Next()));

        // Small limits, so that a short run has many snapshots.
        var config = new MachineConfig
        {
            Raft = new RaftConfig { Id = 1, SnapshotChunkBytes = 256 << world.Random.Below(10) },
            Voters = Math.Min(nodes, 3),
            RequestTimeout = TimeSpan.FromSeconds(4),
            ReplaceAfter = TimeSpan.FromSeconds(3),
            CompactBytes = 1024 << world.Random.Below(6),
            CacheBytes = 256 << world.Random.Below(8),
            HandOverTimeout = TimeSpan.FromSeconds(2),
            KeepEntries = world.Random.Below(16),
            FirstStage = !subject.IsUpgrade && world.Random.Chance(0.3) ? GroupStage.Level3 : GroupStage.Level4,
        };
        _network.Nodes.AddRange(Enumerable.Range(1, nodes).Select(number =>
            new Node($"node{number}", world, _network, _history, subject)
            {
                Config = config,
                DiskFailed = node => _faults.CrashAndRestart(node, CrashMode.Tear),
                Stopped = node => _faults.CrashAndRestart(node, CrashMode.KeepAll),
            }));
    }

    private List<Node> Nodes => _network.Nodes;

    public void Run(TimeSpan duration)
    {
        Nodes.ForEach(node => _world.After(_world.Milliseconds(0, 500), node.Start));
        if (_subject.IsUpgrade)
        {
            Deploy(duration);
        }

        Repeat(300, _network.Gossip);
        Repeat(30, () => Request(Nodes[_world.Random.Below(Nodes.Count)]));
        _world.RunFor(TimeSpan.FromMilliseconds(500));
        _faults.Start();
        _world.RunFor(duration);
        _faults.Heal();
        _served.Clear();
        for (var second = 0; Missing() is { } missing; second++)
        {
            _world.RunFor(second < RecoverySeconds ? TimeSpan.FromSeconds(1)
                : throw new Violation($"{RecoverySeconds} s after the last fault, {missing}."));
        }
    }

    private string? Missing() =>
        Nodes.Find(node => !node.IsUp || !_served.Contains(node)) is { } idle ? $"{idle.Name} completes no proposal"
        : Nodes.Find(node => !node.IsGroupUpgraded) is { } late ? $"{late.Name} does not know the group's version"
        : Nodes.Find(node => node.Raft.Configuration is var group && (group.Incoming.Count != node.Config.Voters
            || !group.Members().SequenceEqual(Nodes.Select(each => each.Id).Order()))) is { } wrong
            ? $"{wrong.Name} has the configuration {wrong.Raft.Configuration}"
        : null;

    private void Deploy(TimeSpan duration)
    {
        foreach (var (index, node) in Nodes.Index())
        {
            _world.After(duration * (index + 1) / (Nodes.Count + 1), () =>
            {
                _world.Trace($"{node.Name} gets the new version");
                node.IsPrevious = false;
                node.Stop();
            });
        }
    }

    private void Repeat(int mostMs, Action action) => _world.After(_world.Milliseconds(0, mostMs), () =>
    {
        action();
        Repeat(mostMs, action);
    });

    private void Request(Node node)
    {
        var (id, seen) = (++_lastId, _history.Seen);
        var draw = node.IsGroupUpgraded ? _subject.NextCommand : _subject.PreviousCommand;
        node.Post(_world.Random.Chance(0.4)
            ? new MachineInput.Read(new Call(EndRead))
            : new MachineInput.Propose(new Call(EndProposal), [.. BitConverter.GetBytes(id), .. draw(_commands)]));

        void EndRead(Outcome outcome, Step state)
        {
            if (outcome.Kind == OutcomeKind.Done)
            {
                _history.Read(node.Name, state, seen);
            }
        }

        void EndProposal(Outcome outcome, Step latest)
        {
            if (outcome.Kind == OutcomeKind.Done)
            {
                _history.Proposed(node.Name, id, seen, outcome.Result, latest);
                _served.Add(node);
            }
            else if (outcome.Kind == OutcomeKind.Failed)
            {
                _history.Rejected(node.Name, id);
            }
        }
    }
}
