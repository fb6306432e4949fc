using Trefoil.ControlPlane;
using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.Simulator.Nodes;

/// <summary>A machine's key members. Hosted ones follow the topology, as in <c>HostedMembers</c>.</summary>
internal sealed class SimulatedMembers(SimulatedNode node, Prng random)
{
    private readonly List<SimulatedMember> _all = [new(node, random)];

    public SimulatedMember Own => _all[0];

    /// <summary>All that the machine has ever had, its own first.</summary>
    public IReadOnlyList<SimulatedMember> All => _all;

    public IEnumerable<SimulatedMember> Running => _all.ToArray().Where(member => member.Up);

    /// <summary>The running member that a message or an effect names; its own for none.</summary>
    public SimulatedMember? Find(NodeId hosted) =>
        hosted.IsNone ? Own : _all.Find(member => member.Hosted == hosted && member.Up);

    public SimulatedMember At(int port) =>
        _all.FindLast(member => KeyMembers.DefaultPort(SimulatedNode.RespPort, member.Ordinal) == port) ?? Own;

    /// <summary>Starts the members of a new process.</summary>
    public void Start()
    {
        Own.Start(node.Control.Topology, node.Control.IsOffered);
        Follow(node.Control.Topology);
    }

    /// <summary>Commands see a topology at once, and the cores in their next round.</summary>
    public void Publish(Topology topology)
    {
        var running = Running.ToList();
        foreach (var member in running)
        {
            member.Keys.Cluster.Publish(topology);
            member.Replica.Follow(topology);
            member.Migrations.Follow(topology);
        }

        if (topology.HasHostedMembers() || running.Count > 1)
        {
            var delay = random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(50));
            Own.After(delay, () => Own.Keys.Guarded(() => Follow(Own.Keys.Cluster.Topology)));
        }
    }

    /// <summary>Passes on the result of a member's proposal.</summary>
    public void Answer(ControlEffect.Answer answer)
    {
        var member = _all[(int)((answer.Token - SimulatedKeys.FirstToken) >> SimulatedMember.TokenShift)];
        if (member.Up)
        {
            member.Keys.Cluster.Answered(answer.Token, answer.Result);
        }
    }

    private void Follow(Topology topology)
    {
        var listed = topology.MembersOn(node.Identity.Node).Where(record => record.IsHosted).ToList();
        foreach (var member in Running.Skip(1).Where(member => !listed.Exists(record => record.Id == member.Hosted)))
        {
            member.Stop();
        }

        foreach (var record in listed.Where(record => node.Up && Find(record.Id) is null))
        {
            if (_all.Find(member => member.Hosted == record.Id) is not { } member)
            {
                _all.Add(member = new SimulatedMember(node, random, _all.Count, record));
                member.Keys.Disk.IsFull = Own.Keys.Disk.IsFull;
            }

            member.Start(topology, node.Control.IsOffered);
        }
    }
}
