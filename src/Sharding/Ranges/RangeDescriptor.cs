using System.Globalization;
using System.Text;
using Trefoil.Primitives;

namespace Trefoil.Sharding.Ranges;

/// <summary>Who keeps a range.</summary>
/// <param name="Node">A member.</param>
/// <param name="IsServing">
/// It has everything that was acknowledged before it came: it answers reads and counts for a quorum. False: it only gets writes, and catches up.
/// </param>
internal readonly record struct RangeOwner(NodeId Node, bool IsServing);

/// <summary>One range of a shard's subjects, and who keeps it.</summary>
/// <param name="Id">Unique in the cluster; the left part of a split keeps it.</param>
/// <param name="Shard">Of <see cref="MetaRange.ShardCount"/>.</param>
/// <param name="Start">The first subject, as bytes; empty: the range begins with the shard's first.</param>
/// <param name="End">The first subject after the range; empty: the range ends with the shard's last.</param>
/// <param name="Generation">The Raft index of the last change.</param>
/// <param name="Owners">Each node once, sorted; none when all have been removed from the cluster.</param>
internal sealed record RangeDescriptor(
    ulong Id, int Shard, ReadOnlyMemory<byte> Start, ReadOnlyMemory<byte> End, ulong Generation, IReadOnlyList<RangeOwner> Owners)
{
    /// <summary>Most owners of one range.</summary>
    public const int MaxOwners = 16;

    /// <summary>Longest bound, in bytes: that of the longest subject.</summary>
    public const int MaxBoundBytes = 1024;

    /// <summary>How many owners serve it.</summary>
    public int Serving
    {
        get
        {
            var serving = 0;
            for (var i = 0; i < Owners.Count; i++)
            {
                serving += Owners[i].IsServing ? 1 : 0;
            }

            return serving;
        }
    }

    /// <summary>The owners that serve it, in the order of <see cref="Preferred"/>.</summary>
    internal IEnumerable<NodeId> ServingNodes =>
        Enumerable.Range(0, Owners.Count).Select(Preferred).Where(owner => owner.IsServing).Select(owner => owner.Node);

    /// <summary>True when the subject lies within the bounds; of the shard this says nothing.</summary>
    public bool Contains(ReadOnlySpan<byte> subject) =>
        subject.SequenceCompareTo(Start.Span) >= 0 && (End.IsEmpty || subject.SequenceCompareTo(End.Span) < 0);

    /// <summary>True when a subject that begins with <paramref name="prefix"/> may lie within the bounds.</summary>
    public bool Overlaps(ReadOnlySpan<byte> prefix) =>
        (End.IsEmpty || End.Span.SequenceCompareTo(prefix) > 0) && (Start.Span.SequenceCompareTo(prefix) <= 0 || Start.Span.StartsWith(prefix));

    /// <summary>Whether the node keeps the range, serving or not.</summary>
    public bool IsOwnedBy(NodeId node) => Find(node) is not null;

    /// <summary>Whether the node keeps the range and may answer for it.</summary>
    public bool IsServedBy(NodeId node) => Find(node) is { IsServing: true };

    /// <summary>
    /// The owner at this place (0..) in the order in which they are preferred. It begins elsewhere for each range, so that whoever owns many is not the first of all.
    /// </summary>
    public RangeOwner Preferred(int place) => Owners[(int)((Id + (ulong)place) % (ulong)Owners.Count)];

    /// <summary>Equal content.</summary>
    public bool Equals(RangeDescriptor? other) =>
        other is not null && HasSameContent(other) && HasSameBounds(other);

    /// <inheritdoc/>
    public override int GetHashCode() => (int)(Id ^ Generation);

    /// <summary>One line for logs and errors.</summary>
    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture,
        $"range {Id} of shard {Shard} [{Encoding.UTF8.GetString(Start.Span)}, {(End.IsEmpty ? "∞" : Encoding.UTF8.GetString(End.Span))}) at {Generation}");

    internal bool HasSameBounds(RangeDescriptor other) =>
        Start.Span.SequenceEqual(other.Start.Span) && End.Span.SequenceEqual(other.End.Span);

    /// <summary>Equal but for the bounds: two such pieces that touch are one.</summary>
    internal bool HasSameContent(RangeDescriptor other) => CompareContent(this, other) == 0;

    /// <summary>
    /// The total order by which maps merge: the higher generation is the newer one. The rest decides only between maps that are no two states of one cluster,
    /// so that they too merge the same way everywhere.
    /// </summary>
    internal static int CompareContent(RangeDescriptor left, RangeDescriptor right)
    {
        var order = (left.Generation, left.Id, left.Shard, left.Owners.Count).CompareTo((right.Generation, right.Id, right.Shard, right.Owners.Count));
        for (var i = 0; order == 0 && i < left.Owners.Count; i++)
        {
            var (a, b) = (left.Owners[i], right.Owners[i]);
            order = a.Node != b.Node ? a.Node.CompareTo(b.Node) : a.IsServing.CompareTo(b.IsServing);
        }

        return order;
    }

    private RangeOwner? Find(NodeId node)
    {
        for (var i = 0; i < Owners.Count; i++)
        {
            if (Owners[i].Node == node)
            {
                return Owners[i];
            }
        }

        return null;
    }
}
