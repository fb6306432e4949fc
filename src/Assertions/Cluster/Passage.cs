using System.Globalization;
using Trefoil.Primitives;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>What goes with a request that one node passes on to another: it is answered there and goes no further.</summary>
/// <param name="RangesVersion">The newest change of a range that the sender knew (<see cref="ClusterMap.RangesVersion"/>).</param>
/// <param name="Among">
/// Empty: the whole answer is wanted. Else the nodes that answer together: each speaks for the ranges that it serves and none before it in the list.
/// </param>
internal sealed record Passage(ulong RangesVersion, IReadOnlyList<NodeId> Among)
{
    /// <summary>The header that it is in: <c>version</c> or <c>version;node,node</c>.</summary>
    public const string Header = "X-Trefoil-Passed";

    /// <summary>Most nodes that answer together.</summary>
    private const int MaxAmong = 1024;

    /// <summary>Reads a header; null if it is malformed.</summary>
    public static Passage? TryRead(string text)
    {
        var parts = text.Split(';');
        if (parts.Length > 2 || !ulong.TryParse(parts[0], NumberStyles.None, CultureInfo.InvariantCulture, out var version))
        {
            return null;
        }

        var among = new List<NodeId>();
        foreach (var name in parts.Length == 2 ? parts[1].Split(',', MaxAmong + 1) : [])
        {
            if (!NodeId.TryParse(name, out var node) || among.Count == MaxAmong)
            {
                return null;
            }

            among.Add(node);
        }

        return new Passage(version, among);
    }

    /// <inheritdoc/>
    public override string ToString() => Among.Count == 0
        ? RangesVersion.ToString(CultureInfo.InvariantCulture)
        : string.Create(CultureInfo.InvariantCulture, $"{RangesVersion};{string.Join(',', Among)}");

    /// <summary>The ranges that a node speaks for.</summary>
    public HashSet<ulong> SpokenFor(NodeId node, MetaRange ranges)
    {
        return [.. ranges.Ranges.Where(range => Speaker(range) == node).Select(range => range.Id)];
    }

    /// <summary>Who speaks for a range; none if nobody of them serves it.</summary>
    public NodeId Speaker(RangeDescriptor range)
    {
        foreach (var node in Among)
        {
            if (range.IsServedBy(node))
            {
                return node;
            }
        }

        return NodeId.None;
    }
}
