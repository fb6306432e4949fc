using Trefoil.Primitives;
using Trefoil.Wire.Resp;

namespace Trefoil.Client;

/// <summary>Which node serves each slot, as one node told it. Immutable.</summary>
internal sealed class SlotMap
{
    private const short Nobody = -1;
    private readonly short[] _owners; // index into Nodes

    private SlotMap(short[] owners, IReadOnlyList<HostPort> nodes)
    {
        _owners = owners;
        Nodes = nodes;
    }

    /// <summary>Knows no owner of any slot.</summary>
    public static SlotMap Empty { get; } = new(Unowned(), []);

    /// <summary>Every node that serves slots, in the order of its first slot.</summary>
    public IReadOnlyList<HostPort> Nodes { get; }

    /// <summary>The node that serves <paramref name="slot"/>; null if nobody is known to.</summary>
    public HostPort? OwnerOf(int slot) => _owners[slot] == Nobody ? null : Nodes[_owners[slot]];

    /// <summary>Where in <see cref="Nodes"/> the owner of <paramref name="slot"/> stands; -1 if nobody is known to serve it.</summary>
    public int IndexOf(int slot) => _owners[slot];

    /// <summary>Reads a reply to CLUSTER SLOTS; null if it is something else.</summary>
    /// <remarks>A node that announces no host gets that of <paramref name="asked"/>, which is what Redis means by it.</remarks>
    public static SlotMap? Parse(RespReply reply, HostPort asked) => Parse(reply, asked, isDirect: false);

    /// <summary>The same; for a direct client such a node gets the <c>ip</c> of its metadata instead.</summary>
    internal static SlotMap? Parse(RespReply reply, HostPort asked, bool isDirect)
    {
        if (reply.Items is not { } ranges)
        {
            return null;
        }

        var owners = Unowned();
        var nodes = new List<HostPort>();
        foreach (var range in ranges)
        {
            if (range.Items is not [var first, var last, var primary, ..] || primary.Items is not [var host, var port, ..]
                || first.Integer is < 0 or >= HashSlot.Count || last.Integer < first.Integer || last.Integer >= HashSlot.Count)
            {
                return null;
            }

            var name = host.Text is { Length: > 0 } ? host.Text : isDirect ? IpOf(primary) : null;
            var node = new HostPort(name ?? asked.Host, (int)port.Integer);
            owners.AsSpan((int)first.Integer, (int)(last.Integer - first.Integer + 1)).Fill(IndexOrAdd(nodes, node));
        }

        return new SlotMap(owners, nodes);
    }

    /// <summary>This map with one slot's owner corrected, as a MOVED told it.</summary>
    public SlotMap With(int slot, HostPort owner)
    {
        var owners = (short[])_owners.Clone();
        var nodes = Nodes.ToList();
        owners[slot] = IndexOrAdd(nodes, owner);
        return new SlotMap(owners, nodes);
    }

    private static string? IpOf(RespReply node) => node.Items is [_, _, _, { Items: { } metadata }, ..]
        ? metadata.Chunk(2).FirstOrDefault(pair => pair is [{ Text: "ip" }, _])?[1].Text
        : null;

    private static short IndexOrAdd(List<HostPort> nodes, HostPort node)
    {
        var index = nodes.IndexOf(node);
        if (index < 0)
        {
            index = nodes.Count;
            nodes.Add(node);
        }

        return (short)index;
    }

    private static short[] Unowned()
    {
        var owners = new short[HashSlot.Count];
        Array.Fill(owners, Nobody);
        return owners;
    }
}
