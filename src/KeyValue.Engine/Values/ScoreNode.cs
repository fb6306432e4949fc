using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>A <see cref="ScoreTree"/> node. A leaf has entries; an inner node owns one separator per child.</summary>
/// <remarks>Methods add what they allocate to <c>bytes</c>, and subtract what they free.</remarks>
internal struct ScoreNode
{
    private const int Capacity = 64;

    /// <summary>Neighbours merge when both fit in this. The spare room avoids a split on the next insert.</summary>
    private const int MergedCount = Capacity * 3 / 4;

    private NativeArray<Item> _items;
    private NativeArray<Child> _children;
    private nint _after;
    private nint _before;

    /// <summary>Entries of a leaf, children of an inner node.</summary>
    public int Count { get; private set; }

    /// <summary>The leaf after this one.</summary>
    public readonly Native<ScoreNode> After => Native<ScoreNode>.FromUntyped(_after);

    /// <summary>The leaf before this one.</summary>
    public readonly Native<ScoreNode> Before => Native<ScoreNode>.FromUntyped(_before);

    public readonly bool IsLeaf => _children.Length == 0;

    public readonly Span<Item> Items => _items.Span[..Count];

    /// <summary>Empty in a leaf.</summary>
    public readonly Span<Child> Children => IsLeaf ? default : _children.Span[..Count];

    /// <summary>Entries below this node.</summary>
    private readonly int Size
    {
        get
        {
            var size = IsLeaf ? Count : 0;
            foreach (var child in Children)
            {
                size += child.Size;
            }

            return size;
        }
    }

    /// <summary>A new root over two nodes.</summary>
    public static Native<ScoreNode> Above(Native<ScoreNode> left, Native<ScoreNode> right, ref long bytes)
    {
        var root = Create(isLeaf: false, ref bytes);
        root.Value.PutChild(0, left, ref bytes);
        root.Value.PutChild(1, right, ref bytes);
        return root;
    }

    /// <summary>Inserts below a node. Returns its new right neighbour if it had to split.</summary>
    public static Native<ScoreNode> Insert(
        Native<ScoreNode> self, in ScoreBound bound, Item item, bool isLast, ref long bytes)
    {
        ref var node = ref self.Value;
        Native<ScoreNode> right = default;
        if (node.IsLeaf)
        {
            var position = node.LowerBound(bound);
            if (node.Count == Capacity)
            {
                // Scores often only ascend (timestamps, counters). In that case, keep full leaves full.
                right = Split(self, isLast && position == Capacity ? Capacity : Capacity / 2, ref bytes);
            }

            var goesRight = position > node.Count || node.Count == Capacity;
            (goesRight ? right : self).Value.Put(goesRight ? position - node.Count : position, item, ref bytes);
            return right;
        }

        var child = node.ChildFor(bound);
        node.Children[child].Size++;
        var split = Insert(node.Children[child].Node, bound, item, isLast && child == node.Count - 1, ref bytes);
        if (split.Exists)
        {
            node.Children[child].Size -= split.Value.Size;
            if (node.Count == Capacity)
            {
                right = Split(self, isLast && child + 1 == Capacity ? Capacity - 1 : Capacity / 2, ref bytes);
            }

            var goesRight = child + 1 > node.Count;
            (goesRight ? right : self).Value.PutChild(child + 1 - (goesRight ? node.Count : 0), split, ref bytes);
        }

        return right;
    }

    /// <summary>Frees a node, the nodes below it and their separators.</summary>
    public static void Free(Native<ScoreNode> self, ref long bytes)
    {
        ref var node = ref self.Value;
        while (!node.IsLeaf && node.Count > 0)
        {
            Free(node.Children[^1].Node, ref bytes);
            node.Cut(node.Count - 1, ref bytes);
        }

        bytes -= self.Bytes + node._items.Bytes + node._children.Bytes;
        node._items.Free();
        node._children.Free();
        self.Free();
    }

    /// <summary>The number of entries (or separators) before the bound.</summary>
    public readonly int LowerBound(in ScoreBound bound)
    {
        var items = Items;
        var (low, high) = (0, items.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            if (bound.IsAbove(items[middle].Score, items[middle].Entry))
            {
                low = middle + 1;
            }
            else
            {
                high = middle;
            }
        }

        return low;
    }

    public readonly int ChildFor(in ScoreBound bound) => Math.Max(0, LowerBound(bound) - 1);

    /// <summary>Returns the child that holds a rank, and makes the rank relative to that child.</summary>
    public readonly int ChildAt(ref int rank)
    {
        var children = Children;
        var child = 0;
        while (rank >= children[child].Size)
        {
            rank -= children[child++].Size;
        }

        return child;
    }

    public void RemoveAt(int rank, ref long bytes)
    {
        if (IsLeaf)
        {
            Cut(rank, ref bytes);
            return;
        }

        var child = ChildAt(ref rank);
        Children[child].Node.Value.RemoveAt(rank, ref bytes);
        Children[child].Size--;
        if (Children[child].Node.Value.Count < Capacity / 4)
        {
            _ = TryMerge(child, ref bytes) || TryMerge(child - 1, ref bytes);
        }
    }

    /// <summary>Removes a position. An inner node frees the separator, but not the child.</summary>
    public void Cut(int position, ref long bytes)
    {
        if (!IsLeaf)
        {
            bytes -= Items[position].Entry.Bytes;
            Items[position].Entry.Free();
            Children[(position + 1)..].CopyTo(Children[position..]);
        }

        Items[(position + 1)..].CopyTo(Items[position..]);
        Count--;
    }

    public void Defragment() => _items.Defragment();

    private static Native<ScoreNode> Create(bool isLeaf, ref long bytes)
    {
        var node = new Native<ScoreNode>(default);
        node.Value._children.Resize(isLeaf ? 0 : Capacity);
        bytes += node.Bytes + node.Value._children.Bytes;
        return node;
    }

    /// <summary>Moves the items from a position onward into a new right neighbour.</summary>
    private static Native<ScoreNode> Split(Native<ScoreNode> self, int from, ref long bytes)
    {
        ref var node = ref self.Value;
        var right = Create(node.IsLeaf, ref bytes);
        right.Value.TakeTail(ref node, from, ref bytes);
        if (node.IsLeaf)
        {
            Link(right, node.After);
            Link(self, right);
        }

        return right;
    }

    private static void Link(Native<ScoreNode> left, Native<ScoreNode> right)
    {
        left.Value._after = right.Untyped;
        if (right.Exists)
        {
            right.Value._before = left.Untyped;
        }
    }

    /// <summary>Merges a child with its right neighbour if both are small or one is empty.</summary>
    private bool TryMerge(int child, ref long bytes)
    {
        if (child < 0 || child + 1 >= Count)
        {
            return false;
        }

        var (left, right) = (Children[child].Node, Children[child + 1].Node);
        if (left.Value.Count > 0 && right.Value.Count > 0 && left.Value.Count + right.Value.Count > MergedCount)
        {
            return false;
        }

        left.Value.TakeTail(ref right.Value, 0, ref bytes);
        Link(left, right.Value.After);
        Free(right, ref bytes);
        Children[child].Size += Children[child + 1].Size;
        Cut(child + 1, ref bytes);
        return true;
    }

    /// <summary>Moves the items of a node of the same level, from a position onward, to the end of this one.</summary>
    private void TakeTail(ref ScoreNode other, int from, ref long bytes)
    {
        Reserve(Count + other.Count - from, ref bytes);
        other.Items[from..].CopyTo(_items.Span[Count..]);
        if (!IsLeaf)
        {
            other.Children[from..].CopyTo(_children.Span[Count..]);
        }

        Count += other.Count - from;
        other.Count = from;
    }

    private void Put(int position, Item item, ref long bytes)
    {
        Reserve(Count + 1, ref bytes);
        Items[position..].CopyTo(_items.Span[(position + 1)..]);
        _items[position] = item;
        Count++;
    }

    private void PutChild(int position, Native<ScoreNode> child, ref long bytes)
    {
        var first = child.Value.Items[0];
        var separator = Entry.Create(first.Entry.Key, []);
        bytes += separator.Bytes;
        Children[position..].CopyTo(_children.Span[(position + 1)..]);
        _children[position] = new Child(child.Untyped, child.Value.Size);
        Put(position, first with { Entry = separator }, ref bytes);
    }

    private void Reserve(int count, ref long bytes)
    {
        if (count > _items.Length)
        {
            bytes -= _items.Bytes;
            _items.Resize(count > Capacity / 2 ? Capacity : Math.Max(Math.Max(count, 4), _items.Length * 2));
            bytes += _items.Bytes;
        }
    }

    internal record struct Item(double Score, Entry Entry);

    /// <summary>A child and the number of entries in its subtree.</summary>
    internal record struct Child(nint Address, int Size)
    {
        public readonly Native<ScoreNode> Node => Native<ScoreNode>.FromUntyped(Address);
    }
}
