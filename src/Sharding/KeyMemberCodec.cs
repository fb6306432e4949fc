using Trefoil.Primitives;
using Hosted = (Trefoil.Primitives.NodeId Id, Trefoil.Primitives.NodeId Machine, int Ordinal);

namespace Trefoil.Sharding;

/// <summary>Which members of a topology are hosted: a count, then each one's id, node and ordinal, by id.</summary>
internal static class KeyMemberCodec
{
    public static void Write(ByteWriter writer, Topology topology)
    {
        writer.Varint((ulong)(topology.Nodes.Count - topology.Machines.Count));
        foreach (var member in topology.Nodes.Where(member => member.IsHosted))
        {
            writer.Node(member.Id);
            writer.Node(member.MachineId);
            writer.Byte((byte)member.Ordinal);
        }
    }

    public static List<Hosted> Read(ref ByteReader reader)
    {
        var hosted = new List<Hosted>();
        for (var left = reader.Count(Topology.MaxNodes); left > 0 && !reader.Failed; left--)
        {
            hosted.Add((reader.Node(), reader.Node(), reader.Byte()));
        }

        if (hosted.Count == 0 || hosted.Zip(hosted.Skip(1)).Any(pair => pair.First.Id >= pair.Second.Id))
        {
            reader.Fail();
        }

        return hosted;
    }

    /// <summary>Marks these members as hosted; null if the rules could not have made that topology.</summary>
    public static Topology? Apply(Topology topology, List<Hosted> hosted)
    {
        if (hosted.Count == 0)
        {
            return topology;
        }

        NodeRecord[] members = [.. topology.Members];
        foreach (var (id, machine, ordinal) in hosted)
        {
            if (topology.IndexOf(id) is not (>= 0 and var index) || ordinal is < 1 or >= KeyMembers.MaxPerMachine)
            {
                return null;
            }

            members[index] = members[index] with { MachineId = machine, Ordinal = ordinal };
        }

        var marked = topology with { Members = members };
        var isValid = hosted.TrueForAll(each => marked.Find(each.Machine) is { IsHosted: false })
            && new SortedSet<(NodeId, int)>(hosted.Select(each => (each.Machine, each.Ordinal))).Count == hosted.Count;
        return isValid ? marked : null;
    }
}
