using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>A copy-on-write B+ tree on the native heap, embedded in its owner.</summary>
/// <remarks>A copy of this struct plus <see cref="Retain"/> is a snapshot. A change copies the shared nodes on its
/// path, at their size, so <c>bytes</c> does not depend on snapshots. An inner node has the exact first key of each
/// child.</remarks>
[StructLayout(LayoutKind.Sequential, Pack = 4)]
internal struct SharedTree<TKey, TItem>
    where TKey : unmanaged, IComparable<TKey>
    where TItem : unmanaged, ITreeItem<TKey>
{
    /// <summary>Adjacent nodes merge when they have at most this many items in total.</summary>
    private const int MergedItems = 48;

    private Shared _root;

    public int Count { get; private set; }

    /// <summary>Only if the tree is not empty.</summary>
    public readonly ref readonly TItem First => ref EdgeLeaf(_root, 0).Items<TItem>()[0];

    /// <summary>Only if the tree is not empty.</summary>
    public readonly ref readonly TItem Last => ref EdgeLeaf(_root, ^1).Items<TItem>()[^1];

    public readonly int Nodes => _root.Exists ? NodesOf(_root) : 0;

    public readonly Cursor GetEnumerator() => new(_root, EdgeLeaf(_root, 0), 0, 1);

    public readonly TItem? Find<TProbe>(scoped TProbe probe)
        where TProbe : IComparable<TKey>, allows ref struct =>
        Locate(probe, out var leaf, out var index) ? leaf.Items<TItem>()[index] : null;

    /// <summary>Enumerates the items, starting at this key.</summary>
    public readonly Cursor From(TKey key) =>
        Locate(key, out var leaf, out var index) ? new(_root, leaf, index, 1) : new(_root, leaf, index + 1, 1);

    /// <summary>Enumerates in either direction, starting at the last item at or below the key.</summary>
    public readonly Cursor FromFloor(TKey key, bool reverse)
    {
        Locate(key, out var leaf, out var index);
        return reverse ? new(_root, leaf, index, -1) : new(_root, leaf, Math.Max(index, 0), 1);
    }

    /// <summary>The last item at or below the probe, which must exist. The caller may change all but its key.</summary>
    public ref TItem Edit<TProbe>(scoped TProbe probe)
        where TProbe : IComparable<TKey>, allows ref struct
    {
        ref var node = ref _root;
        while (node.Height > 0)
        {
            node = ref TreeNode<TKey, Branch>.Own(ref node)[TreeNode<TKey, Branch>.Floor(node, probe)].Child;
        }

        TreeNode<TKey, TItem>.Own(ref node);
        var leaf = node;
        return ref leaf.Items<TItem>()[TreeNode<TKey, TItem>.Floor(leaf, probe)];
    }

    /// <summary>Adds the item and takes ownership of it, unless its key already exists.</summary>
    public bool TryAdd(in TItem item, ref long bytes)
    {
        Shared right = default;
        if (!_root.Exists)
        {
            _root = TreeNode<TKey, TItem>.Create(1, 0, ref bytes);
            TreeNode<TKey, TItem>.Insert(ref _root, 0, item, true, ref bytes);
        }
        else if (!TryAdd(ref _root, item, isLastNode: true, ref bytes, out right))
        {
            return false;
        }

        if (right.Exists)
        {
            var root = TreeNode<TKey, Branch>.Create(2, _root.Height + 1, ref bytes);
            (root.Room<Branch>()[0], root.Room<Branch>()[1], root.Count) = (new(_root), new(right), 2);
            _root = root;
        }

        Count++;
        return true;
    }

    /// <summary>Removes an item. The caller then owns the memory it points to.</summary>
    public bool TryRemove<TProbe>(scoped TProbe probe, ref long bytes, out TItem item)
        where TProbe : IComparable<TKey>, allows ref struct
    {
        item = default;
        if (!_root.Exists || !TryRemove(ref _root, probe, ref bytes, ref item))
        {
            return false;
        }

        while (_root is { Exists: true, Height: > 0, Count: 1 })
        {
            var child = TreeNode<TKey, Branch>.Own(ref _root)[0].Child;
            TreeNode<TKey, Branch>.Remove(ref _root, 0, ref bytes);
            _root = child;
        }

        Count--;
        return true;
    }

    public readonly void Retain()
    {
        if (_root.Exists)
        {
            _root.Retain();
        }
    }

    public readonly void Release()
    {
        if (_root.Exists)
        {
            Release(_root);
        }
    }

    /// <inheritdoc cref="ITreeItem{TKey}.Defragment"/>
    public bool Defragment(ref DefragmentStep step, int depth) =>
        !_root.Exists || Defragment(ref _root, ref step, depth);

    private static bool Defragment(ref Shared node, ref DefragmentStep step, int depth) => node.Height > 0
        ? TreeNode<TKey, Branch>.Defragment(ref node, ref step, depth)
        : TreeNode<TKey, TItem>.Defragment(ref node, ref step, depth);

    private static void Release(Shared node)
    {
        if (node.Height > 0)
        {
            TreeNode<TKey, Branch>.Release(node);
        }
        else
        {
            TreeNode<TKey, TItem>.Release(node);
        }
    }

    private static bool TryAdd(ref Shared node, in TItem item, bool isLastNode, ref long bytes, out Shared right)
    {
        right = default;
        if (node.Height == 0)
        {
            var items = TreeNode<TKey, TItem>.Own(ref node);
            var floor = TreeNode<TKey, TItem>.Floor(node, item.Key);
            if (floor >= 0 && item.Key.CompareTo(items[floor].Key) == 0)
            {
                return false;
            }

            right = TreeNode<TKey, TItem>.Insert(ref node, floor + 1, item, isLastNode, ref bytes);
            return true;
        }

        var index = ChildFor(node, item.Key);
        ref var branch = ref TreeNode<TKey, Branch>.Own(ref node)[index];
        var isAdded = TryAdd(ref branch.Child, item, isLastNode && index == node.Count - 1, ref bytes, out var split);
        branch = new Branch(branch.Child);
        if (split.Exists)
        {
            right = TreeNode<TKey, Branch>.Insert(ref node, index + 1, new Branch(split), isLastNode, ref bytes);
        }

        return isAdded;
    }

    private static bool TryRemove<TProbe>(ref Shared node, scoped TProbe probe, ref long bytes, ref TItem item)
        where TProbe : IComparable<TKey>, allows ref struct
    {
        if (node.Height == 0)
        {
            var floor = TreeNode<TKey, TItem>.Floor(node, probe);
            if (floor < 0 || probe.CompareTo(node.Items<TItem>()[floor].Key) != 0)
            {
                return false;
            }

            item = TreeNode<TKey, TItem>.Own(ref node)[floor];
            TreeNode<TKey, TItem>.Remove(ref node, floor, ref bytes);
            return true;
        }

        var index = ChildFor(node, probe);
        var branches = TreeNode<TKey, Branch>.Own(ref node);
        if (!TryRemove(ref branches[index].Child, probe, ref bytes, ref item))
        {
            return false;
        }

        if (branches[index].Child.Exists)
        {
            branches[index] = new Branch(branches[index].Child);
            if (!TryMerge(branches, index, ref bytes) && !TryMerge(branches, ++index, ref bytes))
            {
                return true;
            }
        }

        TreeNode<TKey, Branch>.Remove(ref node, index, ref bytes);
        return true;
    }

    /// <summary>Merges a child into its left neighbour if both exist and are small.</summary>
    private static bool TryMerge(Span<Branch> branches, int index, ref long bytes)
    {
        if (index == 0 || index == branches.Length
            || branches[index - 1].Child.Count + branches[index].Child.Count > MergedItems)
        {
            return false;
        }

        if (branches[index].Child.Height > 0)
        {
            TreeNode<TKey, Branch>.Merge(ref branches[index - 1].Child, ref branches[index].Child, ref bytes);
        }
        else
        {
            TreeNode<TKey, TItem>.Merge(ref branches[index - 1].Child, ref branches[index].Child, ref bytes);
        }

        return true;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static int ChildFor<TProbe>(Shared node, scoped TProbe probe)
        where TProbe : IComparable<TKey>, allows ref struct => Math.Max(0, TreeNode<TKey, Branch>.Floor(node, probe));

    private static Shared EdgeLeaf(Shared node, Index edge)
    {
        while (node is { Exists: true, Height: > 0 })
        {
            node = node.Items<Branch>()[edge].Child;
        }

        return node;
    }

    private static int NodesOf(Shared node)
    {
        var nodes = node.Height == 1 ? 1 + node.Count : 1;
        for (var i = 0; node.Height > 1 && i < node.Count; i++)
        {
            nodes += NodesOf(node.Items<Branch>()[i].Child);
        }

        return nodes;
    }

    /// <summary>Finds the last item at or below the probe (index -1 if none). True on an exact match.</summary>
    private readonly bool Locate<TProbe>(scoped TProbe probe, out Shared leaf, out int index)
        where TProbe : IComparable<TKey>, allows ref struct
    {
        for (leaf = _root; leaf is { Exists: true, Height: > 0 };)
        {
            leaf = leaf.Items<Branch>()[ChildFor(leaf, probe)].Child;
        }

        index = leaf.Exists ? TreeNode<TKey, TItem>.Floor(leaf, probe) : -1;
        return index >= 0 && probe.CompareTo(leaf.Items<TItem>()[index].Key) == 0;
    }

    /// <summary>Enumerates items. It is valid until the tree changes.</summary>
    internal struct Cursor(Shared root, Shared leaf, int first, int step)
    {
        private Shared _leaf = leaf;
        private int _index = first - step;

        public readonly TItem Current => _leaf.Items<TItem>()[_index];

        public readonly Cursor GetEnumerator() => this;

        public bool MoveNext() => _leaf.Exists && ((uint)(_index += step) < (uint)_leaf.Count || MoveToNextLeaf());

        /// <summary>Leaves are not linked, because copy-on-write would then copy them all on every change.</summary>
        private bool MoveToNextLeaf()
        {
            var key = _leaf.Items<TItem>()[0].Key;
            Shared beside = default;
            for (var node = root; node.Height > 0;)
            {
                var branches = node.Items<Branch>();
                var index = ChildFor(node, key);
                beside = (uint)(index + step) < (uint)branches.Length ? branches[index + step].Child : beside;
                node = branches[index].Child;
            }

            _leaf = EdgeLeaf(beside, step > 0 ? 0 : ^1);
            _index = step > 0 || !_leaf.Exists ? 0 : _leaf.Count - 1;
            return _leaf.Exists;
        }
    }

    private struct Branch(Shared child) : ITreeItem<TKey>
    {
        public Shared Child = child;

        public TKey Key { get; } = child.Height > 0 ? child.Items<Branch>()[0].Key : child.Items<TItem>()[0].Key;

        public readonly void Retain() => Child.Retain();

        public readonly void Release() => SharedTree<TKey, TItem>.Release(Child);

        public bool Defragment(ref DefragmentStep step, int depth)
        {
            var isDone = SharedTree<TKey, TItem>.Defragment(ref Child, ref step, depth);

            // A key may point to a name that has just moved.
            this = new Branch(Child);
            return isDone;
        }
    }
}
