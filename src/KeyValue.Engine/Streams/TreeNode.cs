using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>Operations shared by the leaves and inner nodes of a <see cref="SharedTree{TKey, TItem}"/>.</summary>
/// <remarks>Methods that take <c>bytes</c> add to it what they allocate, and subtract what they free.</remarks>
internal static class TreeNode<TKey, T>
    where T : unmanaged, ITreeItem<TKey>
{
    public const int MaxItems = 64;

    /// <summary>The index of the last item whose key is not above the probe; -1 if there is none.</summary>
    public static int Floor<TProbe>(Shared node, scoped TProbe probe)
        where TProbe : IComparable<TKey>, allows ref struct
    {
        // Streams are mostly written at their end.
        var items = node.Items<T>();
        var (low, high) = (0, items.Length - 1);
        if (probe.CompareTo(items[high].Key) >= 0)
        {
            return high;
        }

        while (low < high)
        {
            var middle = (low + high) >> 1;
            (low, high) = probe.CompareTo(items[middle].Key) >= 0 ? (middle + 1, high) : (low, middle);
        }

        return low - 1;
    }

    /// <summary>Makes the caller the node's sole owner, copying the node if it is shared.</summary>
    public static Span<T> Own(ref Shared node)
    {
        if (node.HasOtherOwners)
        {
            var copy = node.Copy();
            foreach (ref var item in copy.Items<T>())
            {
                item.Retain();
            }

            Release(node);
            node = copy;
        }

        return node.Items<T>();
    }

    public static void Release(Shared node)
    {
        if (node.Leave())
        {
            foreach (ref var item in node.Items<T>())
            {
                item.Release();
            }

            node.Free();
        }
    }

    public static Shared Create(int capacity, int height, ref long bytes)
    {
        var node = Shared.Create<T>(capacity, height);
        bytes += node.Bytes;
        return node;
    }

    /// <summary>Inserts into an owned node. Returns its new right neighbour if it had to be split.</summary>
    /// <remarks>An item at the very end of the tree starts a new node, so ascending keys fill nodes.</remarks>
    public static Shared Insert(ref Shared node, int index, in T item, bool isLastNode, ref long bytes)
    {
        if (node.Count < MaxItems)
        {
            if (node.Count == node.Room<T>().Length)
            {
                Resize(ref node, Math.Min(MaxItems, node.Count * (node.Count < 8 ? 4 : 2)), ref bytes);
            }

            var room = node.Room<T>();
            room[index..node.Count++].CopyTo(room[(index + 1)..]);
            room[index] = item;
            return default;
        }

        var kept = isLastNode && index == MaxItems ? MaxItems : MaxItems / 2;
        var right = Create(MaxItems, node.Height, ref bytes);
        node.Items<T>()[kept..].CopyTo(right.Room<T>());
        (node.Count, right.Count) = (kept, MaxItems - kept);
        _ = index < kept
            ? Insert(ref node, index, item, false, ref bytes)
            : Insert(ref right, index - kept, item, false, ref bytes);
        return right;
    }

    /// <summary>Removes an item from an owned node without releasing the item. Frees the node if empty.</summary>
    public static void Remove(ref Shared node, int index, ref long bytes)
    {
        var items = node.Items<T>();
        items[(index + 1)..].CopyTo(items[index..]);
        if (--node.Count == 0)
        {
            Free(ref node, ref bytes);
        }
        else if (node.Count <= node.Room<T>().Length / 8)
        {
            Resize(ref node, node.Count * 2, ref bytes);
        }
    }

    /// <summary>Moves all items of a node to its left neighbour, and frees it.</summary>
    public static void Merge(ref Shared left, ref Shared right, ref long bytes)
    {
        var count = Own(ref left).Length + Own(ref right).Length;
        if (count > left.Room<T>().Length)
        {
            Resize(ref left, count, ref bytes);
        }

        right.Items<T>().CopyTo(left.Room<T>()[left.Count..]);
        left.Count = count;
        Free(ref right, ref bytes);
    }

    public static bool Defragment(ref Shared node, ref DefragmentStep step, int depth)
    {
        if (node.HasOtherOwners)
        {
            return true;
        }

        node = node.Defragment();
        var items = node.Items<T>();
        for (var i = step.First(depth); i < items.Length; i++)
        {
            if (!items[i].Defragment(ref step, depth + 1) || (i + 1 < items.Length && !step.MoveTo(depth, i + 1)))
            {
                return false;
            }
        }

        return true;
    }

    private static void Resize(ref Shared node, int capacity, ref long bytes)
    {
        var resized = node.Copy<T>(capacity);
        bytes += resized.Bytes;
        Free(ref node, ref bytes);
        node = resized;
    }

    private static void Free(ref Shared node, ref long bytes)
    {
        bytes -= node.Bytes;
        node.Free();
        node = default;
    }
}
