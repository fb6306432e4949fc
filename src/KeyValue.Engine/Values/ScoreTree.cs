using Trefoil.KeyValue.Memory;

namespace Trefoil.KeyValue.Values;

/// <summary>The order of a large sorted set: a B-tree over (score, member) whose inner nodes count what lies below them.</summary>
/// <remarks>
/// Rank and range in O(log n), as with Redis' skip list, in a third of its room: a leaf holds scores and references side by side. Its shape
/// depends only on what was put in and taken out, so nothing here is random. Leaves point to the entries of the member index.
/// A separator is a copy, which outlives the entry it was taken from. A mutable struct, embedded in its owner.
/// </remarks>
internal struct ScoreTree()
{
    private Native<ScoreNode> _root = new(default);
    private long _bytes;

    /// <summary>Bytes of the nodes and separators.</summary>
    public readonly long Bytes => _root.Bytes + _bytes;

    /// <summary>Puts in an entry that is not here.</summary>
    public void Insert(double score, Entry entry)
    {
        var bound = ScoreBound.At(score, entry.Key);
        if (ScoreNode.Insert(_root, bound, new(score, entry), isLast: true, ref _bytes) is { Exists: true } right)
        {
            _root = ScoreNode.Above(_root, right, ref _bytes);
        }
    }

    /// <summary>Takes the entry at a rank out, without freeing it.</summary>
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

    /// <summary>How many entries lie before the bound: the rank of the first that does not.</summary>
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

    /// <summary>The leaf that holds a rank, and where in it.</summary>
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
