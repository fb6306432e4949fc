using Trefoil.Primitives;

namespace Trefoil.Replication.Merkle;

/// <summary>A set as a tree over the first 16 bits of its items' positions: equal roots, equal sets; else the way down leads to what differs.</summary>
/// <remarks>
/// Only the leaves are kept, as sums of short digests: a change costs one addition wherever it happens, the sum of an inner node is added
/// up when somebody asks, and the trees of two disjoint sets add up to the tree of both. Positions must be spread evenly: bits of a hash.
/// </remarks>
internal sealed class DigestTree
{
    /// <summary>Children of a node.</summary>
    public const int FanOut = 16;

    /// <summary>Steps from the root (level 0) to a leaf (this level). The nodes of level L are numbered 0..16^L−1 from the left.</summary>
    public const int Levels = 4;

    /// <summary>Leaves; the number of one is the first 16 bits of the positions in it.</summary>
    public const int LeafCount = 1 << (4 * Levels);

    private const int PageSize = 256;

    private ulong[]?[]? _pages; // 256 pages of 256 leaves, each there once it has had an item: small sets are many, and large ones take half a MiB

    /// <summary>Of the whole set.</summary>
    public SetDigest Root { get; private set; }

    /// <summary>Items of the set.</summary>
    public long Count { get; private set; }

    /// <summary>How many nodes a level has.</summary>
    public static int NodesOf(int level) => 1 << (4 * level);

    public void Add(ushort leaf, SetDigest item)
    {
        Leaf(leaf) += item.Short;
        (Root, Count) = (Root + item, Count + 1);
    }

    /// <summary>Takes out an item that is in the set; anything else is misuse, and not noticed.</summary>
    public void Remove(ushort leaf, SetDigest item)
    {
        Leaf(leaf) -= item.Short;
        (Root, Count) = (Root - item, Count - 1);
    }

    /// <summary>Adds all items of a set that has none of this one's; also what was taken out of the other before it was added to it.</summary>
    public void Unite(DigestTree other)
    {
        (Root, Count) = (Root + other.Root, Count + other.Count);
        for (var at = 0; at < other._pages?.Length; at++)
        {
            if (other._pages[at] is { } page)
            {
                var own = Page(at);
                for (var i = 0; i < PageSize; i++)
                {
                    own[i] += page[i];
                }
            }
        }
    }

    /// <summary>The sums of an inner node's children, from the left.</summary>
    /// <param name="level">0..<see cref="Levels"/>−1.</param>
    /// <param name="node">Its number among those of the level.</param>
    public ulong[] Children(int level, int node)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)level, (uint)Levels, nameof(level));
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)node, (uint)NodesOf(level), nameof(node));
        var sums = new ulong[FanOut];
        var width = LeafCount / NodesOf(level + 1);
        for (var i = 0; i < FanOut; i++)
        {
            sums[i] = SumOf(((node * FanOut) + i) * width, width);
        }

        return sums;
    }

    /// <summary>The leaves that are not empty, in order, from the leaf <paramref name="first"/> on.</summary>
    internal IEnumerable<ushort> OccupiedLeaves(int first) =>
        from leaf in Enumerable.Range(first, LeafCount - first)
        where _pages?[leaf / PageSize]?[leaf % PageSize] is not (null or 0)
        select (ushort)leaf;

    /// <summary>Appends the leaves that are not empty, as <see cref="WriteChange"/> does.</summary>
    internal void WriteLeaves(ByteWriter writer)
    {
        foreach (var (at, page) in (_pages ?? []).Index())
        {
            for (var i = 0; i < page?.Length; i++)
            {
                WriteChange(writer, (ushort)((at * PageSize) + i), page[i]);
            }
        }
    }

    /// <summary>Appends what is added to a leaf, unless that is nothing.</summary>
    internal static void WriteChange(ByteWriter writer, ushort leaf, ulong added)
    {
        if (added != 0)
        {
            writer.UInt16(leaf);
            writer.UInt64(added);
        }
    }

    /// <summary>Adds written changes to the leaves, and takes the root and the count that they lead to.</summary>
    internal void Restore(ReadOnlySpan<byte> changes, SetDigest root, long count)
    {
        for (var reader = new ByteReader(changes); reader is { Remaining: > 0, Failed: false };)
        {
            Leaf(reader.UInt16()) += reader.UInt64();
        }

        (Root, Count) = (root, count);
    }

    /// <summary>Of leaves that are whole pages, or lie within one.</summary>
    private ulong SumOf(int first, int count)
    {
        var sum = 0UL;
        var step = Math.Min(count, PageSize);
        for (var at = first; at < first + count; at += step)
        {
            if (_pages?[at / PageSize] is { } page)
            {
                foreach (var leaf in page.AsSpan(at % PageSize, step))
                {
                    sum += leaf;
                }
            }
        }

        return sum;
    }

    private ref ulong Leaf(ushort leaf) => ref Page(leaf / PageSize)[leaf % PageSize];

    private ulong[] Page(int at) => (_pages ??= new ulong[]?[LeafCount / PageSize])[at] ??= new ulong[PageSize];
}
