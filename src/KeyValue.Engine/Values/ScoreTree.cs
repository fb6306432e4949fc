using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>The order of a large sorted set: a B-tree over (score, member) with subtree counts.</summary>
/// <remarks>Rank and range take O(log n), as with Redis' skip list, in a third of the memory, because a leaf stores
/// scores and references side by side. The shape is deterministic: it depends only on the insertions and removals.
/// Leaves point to the entries of the member index. A separator is a copy, so it can outlive its entry. A mutable
/// struct, embedded in its owner.</remarks>
internal struct ScoreTree()
{
    private Native<ScoreNode> _root = new(default);
    private long _bytes;

    /// <summary>Bytes of the nodes and separators.</summary>
    public readonly long Bytes => _root.Bytes + _bytes;

    /// <summary>Inserts an entry that is not yet present.</summary>
    public void Insert(double score, Entry entry)
    {
        var bound = ScoreBound.At(score, entry.Key);
        if (ScoreNode.Insert(_root, bound, new(score, entry), isLast: true, ref _bytes) is { Exists: true } right)
        {
            _root = ScoreNode.Above(_root, right, ref _bytes);
        }
    }

    /// <summary>Removes the entry at a rank without freeing it.</summary>
    public void RemoveAt(int rank)
    {
        _root.Value.RemoveAt(rank, ref _bytes);
        while (!_root.Value.IsLeaf && _root.Value.Count == 1)
        {
            var child = _root.Value.Children[0].Node;
            _root.Value.Cut(0, ref _bytes);
            ScoreNode.Free(_root, ref _bytes);
            _root = child;
        }
    }

    /// <summary>The number of entries before the bound, which is the rank of the first entry after it.</summary>
    public readonly int RankOf(in ScoreBound bound)
    {
        var rank = 0;
        ref var node = ref _root.Value;
        while (!node.IsLeaf)
        {
            var child = node.ChildFor(bound);
            foreach (var before in node.Children[..child])
            {
                rank += before.Size;
            }

            node = ref node.Children[child].Node.Value;
        }

        return rank + node.LowerBound(bound);
    }

    /// <summary>The leaf that holds a rank, and the position within it.</summary>
    public readonly Native<ScoreNode> Leaf(int rank, out int position)
    {
        var node = _root;
        while (!node.Value.IsLeaf)
        {
            node = node.Value.Children[node.Value.ChildAt(ref rank)].Node;
        }

        position = rank;
        return node;
    }

    /// <summary>Frees the nodes, not the entries.</summary>
    public void Free() => ScoreNode.Free(_root, ref _bytes);
}
