using Trefoil.Consensus.Machines;
using Trefoil.Primitives;

namespace Trefoil.Hosting.Testing;

/// <summary>Carries encoded messages, and may lose, repeat, delay and reorder them.</summary>
internal sealed class Network(World world)
{
    public List<Node> Nodes { get; } = [];

    /// <summary>The probability of each: loss, repetition and a long delay.</summary>
    public double Disorder { get; set; }

    /// <summary>Directed links that carry nothing.</summary>
    public HashSet<(Node From, Node To)> Cuts { get; } = [];

    public void Send(Node from, MachineEffect.Send send)
    {
        if (Nodes.Find(node => node.Address == send.To) is not { } to || Cuts.Contains((from, to)))
        {
            return;
        }

        if (!to.IsUp)
        {
            world.After(world.Milliseconds(0.1, 2), () => from.Post(new MachineInput.Unreachable(send.To)));
            return;
        }

        var writer = new ByteWriter();
        MachineCodec.Write(writer, send.Message);
        var message = MachineCodec.Read(writer.Written) ?? throw new Violation($"{send.Message} cannot be decoded.");
        var input = new MachineInput.Peer(from.Id, send.Group, from.Address, message);
        var copies = world.Random.Chance(Disorder) ? 0 : world.Random.Chance(Disorder) ? 2 : 1;
        for (; copies > 0; copies--)
        {
            world.After(world.Milliseconds(0.1, world.Random.Chance(Disorder) ? 1000 : 2), () => to.Post(input));
        }
    }

    /// <summary>Stands in for gossip: each node learns which others it can reach.</summary>
    public void Gossip() => Nodes.ForEach(node => node.Post(new MachineInput.Peers(
    [
        .. Nodes.Where(other => other != node && other.IsUp && !Cuts.Contains((other, node)))
            .Select(other => (other.Id, other.Address, HasLevel4: true)),
    ])));
}
