using Trefoil.Consensus.Machines;
using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Testing;

/// <summary>Draws one fault after another, until it is told to heal them all.</summary>
internal sealed class Faults(World world, Network network)
{
    /// <summary>Longer than a request to leave can linger.</summary>
    private static readonly TimeSpan OperationPause = TimeSpan.FromSeconds(10);

    private bool _isHealed;
    private TimeSpan _nextOperation;

    private List<Node> Nodes => network.Nodes;

    /// <summary>Some runs begin with a partition, while the group is being founded.</summary>
    public void Start()
    {
        if (world.Random.Chance(0.3))
        {
            Partition(Nodes.FindAll(_ => world.Random.Chance(0.5)));
        }

        Continue();
    }

    public void Heal()
    {
        world.Trace("all faults end");
        (_isHealed, network.Disorder) = (true, 0);
        network.Cuts.Clear();
        Nodes.ForEach(node => node.RepairDisk());
    }

    public void CrashAndRestart(Node node, CrashMode mode)
    {
        var wasUp = node.IsUp;
        node.Crash(mode);
        if (wasUp)
        {
            world.After(world.Milliseconds(1, world.Random.Chance(0.2) ? 6000 : 1000), node.Start);
        }
    }

    private void Continue() => world.After(world.Milliseconds(100, 2500), () =>
    {
        if (!_isHealed)
        {
            Inject(Nodes[world.Random.Below(Nodes.Count)]);
            Continue();
        }
    });

    private void Inject(Node node)
    {
        var leader = Nodes.Find(each => each.IsUp && each.Raft.LeaderId == each.Id);
        node = leader is not null && world.Random.Chance(0.3) ? leader : node;
        var power = world.Random.Chance(0.5) ? CrashMode.LoseAll : CrashMode.Tear;
        switch (world.Random.Below(13))
        {
            case 0: CrashAndRestart(node, CrashMode.KeepAll); break;
            case 1: CrashAndRestart(node, power); break;
            case 2: Nodes.ForEach(each => CrashAndRestart(each, power)); break;
            case 3: node.FailDisk(afterCalls: world.Random.Below(8)); break;
            case 4: node.Pause(world.Milliseconds(100, 2500)); break;
            case 5: Partition([node]); break;
            case 6: Partition(Nodes.FindAll(_ => world.Random.Chance(0.5))); break;
            case 7: network.Disorder = world.Random.Chance(0.5) ? 0 : 0.15 * world.Random.Fraction(); break;
            case 8:
                CrashAndRestart(node, CrashMode.KeepAll);
                node.Address = node.Address with { Port = node.Address.Port + 1 };
                break;
            case 11: node.BlockStateMachine(world.Milliseconds(100, 5000)); break;
            case 12: node.Stop(); break;
            case var operation when IsSettled():
                _nextOperation = world.Now + OperationPause;
                (operation == 9 ? (Action<Node>)Wipe : Leave)(node);
                break;
        }
    }

    private void Partition(List<Node> side)
    {
        var isOneWay = world.Random.Chance(0.3);
        var links = (from inside in side
                     from outside in Nodes.Except(side)
                     from link in new[] { (inside, outside), (outside, inside) }.Take(isOneWay ? 1 : 2)
                     select link).ToList();
        world.Trace($"[{string.Join(' ', side.Select(node => node.Name))}] are cut off{(isOneWay ? " one way" : "")}");
        network.Cuts.UnionWith(links);
        world.After(world.Milliseconds(200, 5000), () =>
        {
            world.Trace($"[{string.Join(' ', side.Select(node => node.Name))}] are connected again");
            network.Cuts.ExceptWith(links);
        });
    }

    private void Wipe(Node node)
    {
        CrashAndRestart(node, CrashMode.LoseAll);
        world.Trace($"{node.Name} loses its disk");
        node.Disk = new();
    }

    /// <summary>The restart makes it join again.</summary>
    private void Leave(Node node)
    {
        world.Trace($"{node.Name} asks to leave");
        node.Post(new MachineInput.Leave(new Call((outcome, _) =>
        {
            world.Trace($"{node.Name} {(outcome.Kind == OutcomeKind.Done ? "has left" : "stays")}");
            world.After(TimeSpan.Zero, () => CrashAndRestart(node, CrashMode.KeepAll));
        })));
    }

    /// <summary>An operator removes a node only from a complete group that can spare it.</summary>
    private bool IsSettled() => world.Now >= _nextOperation && Nodes.TrueForAll(node =>
        node.IsUp && node.Raft.LastIndex == node.Raft.AppliedIndex && node.Raft.LastIndex == Nodes[0].Raft.LastIndex
        && node.Raft.Configuration is { IsJoint: false, Incoming.Count: 3 } group
        && group.Members().SequenceEqual(Nodes.Select(each => each.Id).Order()));
}
