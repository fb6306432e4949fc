using Trefoil.Primitives;

namespace Trefoil.Replication.Merkle;

/// <summary>Which set both sides talk about. Only of the same generation have they the same bounds.</summary>
/// <param name="Id">Of the range.</param>
/// <param name="Generation">Of its bounds.</param>
internal readonly record struct SetName(ulong Id, ulong Generation);

/// <summary>A record as it is listed.</summary>
/// <param name="Leaf">Where it is.</param>
/// <param name="Digest"><see cref="SetDigest.Short"/> of its key and state. The sum of several stands for records of
/// the leaf that arrived one after the other.</param>
internal readonly record struct ListedRecord(ushort Leaf, ulong Digest)
{
    /// <summary>What it takes in a request, in bytes.</summary>
    public const int Size = 10;
}

/// <summary>What a <see cref="SyncSession"/> asks either side. Each is one call, and may be repeated.</summary>
/// <param name="Set">Whose records.</param>
internal abstract record SyncRequest(SetName Set)
{
    /// <summary>About what it takes on the wire.</summary>
    public abstract int Bytes { get; }

    /// <summary>Why nobody can answer it; null if it makes sense. Whoever gets it from a peer looks first.</summary>
    public string? Problem => this switch
    {
        GetSubtree { Level: < 0 or > DigestTree.Levels } subtree => $"There is no level {subtree.Level}: 0 to {DigestTree.Levels}.",
        GetSubtree { Nodes.Count: < 1 or > SyncLimits.NodesPerRequest } => $"Ask for 1 to {SyncLimits.NodesPerRequest} nodes.",
        GetSubtree subtree when subtree.Nodes.Any(node => node >= DigestTree.NodesOf(subtree.Level)) => $"Level {subtree.Level} has {DigestTree.NodesOf(subtree.Level)} nodes.",
        FetchRecords { Records.Count: < 1 or > SyncLimits.RecordsPerRequest } => $"Ask for 1 to {SyncLimits.RecordsPerRequest} records.",
        _ => null,
    };

    /// <summary>What is below nodes of the tree. Answered by <see cref="SyncAnswer.Subtree"/>.</summary>
    /// <param name="Set">Whose records.</param>
    /// <param name="Level">0 (the root) to <see cref="DigestTree.Levels"/> (leaves).</param>
    /// <param name="Nodes">Their numbers in that level; 1..<see cref="SyncLimits.NodesPerRequest"/>.</param>
    public sealed record GetSubtree(SetName Set, int Level, IReadOnlyList<ushort> Nodes) : SyncRequest(Set)
    {
        /// <summary>Who begins a comparison with this question; none if it goes on with one.</summary>
        public NodeId Beginner { get; init; }

        /// <summary>The records of the set at the <see cref="Beginner"/>, if that copies in bulk; otherwise
        /// 0.</summary>
        internal long BeginnerRecords { get; init; }

        /// <summary>Set in a handoff. Another node at that address refuses, so that it confirms nothing in this name.</summary>
        internal NodeId Addressee { get; init; }

        internal bool IsFor(NodeId node) => Addressee.IsNone || Addressee == node;

        public override int Bytes => SyncLimits.HeaderBytes + (3 * Nodes.Count);
    }

    /// <summary>Records in full. Answered by <see cref="SyncAnswer.Fetched"/>.</summary>
    /// <param name="Set">Whose records.</param>
    /// <param name="Records">Which; 1..<see cref="SyncLimits.RecordsPerRequest"/>, ordered by leaf.</param>
    public sealed record FetchRecords(SetName Set, IReadOnlyList<ListedRecord> Records) : SyncRequest(Set)
    {
        public override int Bytes => SyncLimits.HeaderBytes + (ListedRecord.Size * Records.Count);
    }

    /// <summary>Records in the order in which they are stored. Answered by <see cref="SyncAnswer.Scanned"/>.</summary>
    /// <param name="Set">Whose records.</param>
    /// <param name="From">Empty, or <see cref="SyncAnswer.Scanned.Next"/> of the page before.</param>
    internal sealed record ScanRecords(SetName Set, ReadOnlyMemory<byte> From) : SyncRequest(Set)
    {
        public override int Bytes => SyncLimits.HeaderBytes + From.Length;
    }

    /// <summary>Records to unite with. Answered by <see cref="SyncAnswer.Stored"/> once they are durable.</summary>
    /// <param name="Set">Whose records.</param>
    /// <param name="Records">In their canonical bytes.</param>
    public sealed record StoreRecords(SetName Set, IReadOnlyList<ReadOnlyMemory<byte>> Records) : SyncRequest(Set)
    {
        public override int Bytes => SyncLimits.HeaderBytes + SyncLimits.SizeOf(Records);
    }
}

/// <summary>What either side answers.</summary>
internal abstract record SyncAnswer
{
    private SyncAnswer()
    {
    }

    /// <summary>About what it takes on the wire.</summary>
    public abstract int Bytes { get; }

    /// <summary>What is below the first nodes of the request: of all of them, unless the answer grew too long.</summary>
    /// <param name="Root">Of the whole set: equal on both sides if and only if the sets are.</param>
    /// <param name="Count">Records of the whole set.</param>
    /// <param name="Nodes">Per node: the sums of its 16 children, or of a leaf the short digests of its records in any order.</param>
    public sealed record Subtree(SetDigest Root, long Count, IReadOnlyList<ulong[]> Nodes) : SyncAnswer
    {
        public override int Bytes
        {
            get
            {
                var bytes = SyncLimits.HeaderBytes + SetDigest.Size;
                foreach (var node in Nodes)
                {
                    bytes += 2 + (sizeof(ulong) * node.Length);
                }

                return bytes;
            }
        }
    }

    /// <summary>Records of the request that are still as they were listed.</summary>
    /// <param name="Looked">Up to where in the request it went: all of it, unless the answer grew too long. At least 1.</param>
    /// <param name="Records">In their canonical bytes.</param>
    public sealed record Fetched(int Looked, IReadOnlyList<ReadOnlyMemory<byte>> Records) : SyncAnswer
    {
        public override int Bytes => SyncLimits.HeaderBytes + SyncLimits.SizeOf(Records);
    }

    /// <summary>A page of a scan. It may leave records out; the comparison that follows finds them.</summary>
    /// <param name="Records">In their canonical bytes.</param>
    /// <param name="Next">Where to go on, above where the page began; empty after the last page.</param>
    internal sealed record Scanned(IReadOnlyList<ReadOnlyMemory<byte>> Records, ReadOnlyMemory<byte> Next) : SyncAnswer
    {
        public override int Bytes => SyncLimits.HeaderBytes + SyncLimits.SizeOf(Records) + Next.Length;
    }

    /// <summary>All that was good is durable.</summary>
    /// <param name="Changed">Records that were new, or changed what was known.</param>
    /// <param name="Errors">One for each record that was refused: what is wrong with it.</param>
    public sealed record Stored(int Changed, IReadOnlyList<string> Errors) : SyncAnswer
    {
        public override int Bytes
        {
            get
            {
                var bytes = SyncLimits.HeaderBytes;
                foreach (var error in Errors)
                {
                    bytes += 2 + error.Length;
                }

                return bytes;
            }
        }
    }

    /// <summary>This side has no such set, or no answer now. The session ends; a later one may go better.</summary>
    /// <param name="Reason">What and why, in a sentence.</param>
    public sealed record Refused(string Reason) : SyncAnswer
    {
        public override int Bytes => SyncLimits.HeaderBytes + Reason.Length;
    }
}
