using Trefoil.Primitives;
using Trefoil.Sharding;

namespace Trefoil.ControlPlane;

/// <summary>What a member still knows of its cluster when its copy of the topology is damaged: whom to ask, and whose answer is too old.</summary>
/// <param name="Version">Of a topology that counts this node. An older one without it says nothing about a removal.</param>
/// <param name="Addresses">Control addresses of other members at that version, <see cref="Most"/> at most.</param>
internal sealed record Contacts(ulong Version, IReadOnlyList<HostPort> Addresses)
{
    /// <summary>So many are kept; one that answers is enough.</summary>
    public const int Most = 8;

    /// <summary>Of a node that is alone.</summary>
    public static Contacts None { get; } = new(0, []);

    /// <summary>The members that have been there longest: a large cluster grows without everybody writing its identity again.</summary>
    internal static Contacts Of(Topology topology, NodeId self)
    {
        HostPort[] others = [.. topology.Machines.Where(node => node.Id != self).OrderBy(node => node.MemberId).Take(Most).Select(MemberDirectory.ControlAddress)];
        return others.Length == 0 ? None : new Contacts(topology.Version, others);
    }

    internal static Contacts Read(ref ByteReader reader)
    {
        var version = reader.Varint();
        var addresses = new HostPort[reader.Count(Most)];
        for (var i = 0; i < addresses.Length; i++)
        {
            addresses[i] = new HostPort(reader.Text(NodeEndpoints.MaxHostBytes), reader.Count(ushort.MaxValue));
        }

        return addresses.Length == 0 ? None : new Contacts(version, addresses);
    }

    internal void Write(ByteWriter writer)
    {
        writer.Varint(Version);
        writer.Varint((ulong)Addresses.Count);
        foreach (var address in Addresses)
        {
            writer.Text(address.Host);
            writer.Varint((ulong)address.Port);
        }
    }
}
