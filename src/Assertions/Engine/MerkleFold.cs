using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Engine;

/// <summary>The root of a <see cref="MerkleTree"/> over ids that come one after the other: it keeps one hash per level.</summary>
internal sealed class MerkleFold
{
    // The bits of Count, the highest first: each is the size of a full subtree, and has its root here.
    private readonly Stack<byte[]> _roots = new();

    /// <summary>Ids so far.</summary>
    public long Count { get; private set; }

    /// <summary>Adds the next id in their order.</summary>
    public void Add(AssertionId id)
    {
        var root = MerkleTree.Leaf(id);
        for (var size = Count++; (size & 1) == 1; size >>= 1)
        {
            root = MerkleTree.Node(_roots.Pop(), root);
        }

        _roots.Push(root);
    }

    /// <summary>What <see cref="MerkleTree.Root"/> gives for the same ids.</summary>
    public byte[] Root()
    {
        byte[]? root = null;
        foreach (var left in _roots)
        {
            root = root is null ? left : MerkleTree.Node(left, root);
        }

        return root ?? MerkleTree.Root([]);
    }
}
