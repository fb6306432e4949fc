using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>What points are told apart by while two nodes look for those that differ: each level divides a part of the one above.</summary>
internal enum DigestLevel
{
    /// <summary>All points, by shard.</summary>
    Shards,

    /// <summary>Those of a shard, by <see cref="ShardWindows.WindowOf"/> their time.</summary>
    Windows,

    /// <summary>Those of a window, by <see cref="ShardWindows.SliceOf"/> their time.</summary>
    Slices,

    /// <summary>Those of a slice, by <see cref="ShardWindows.MomentOf"/> their time.</summary>
    Moments,

    /// <summary>Those of any of these, by <see cref="PointHash.OfSeries"/>.</summary>
    Series,
}

/// <summary>Some of the points, and what they come to.</summary>
/// <param name="Key">The shard, the first nanosecond of a part of time, or which series.</param>
/// <param name="Digest">The sum of the hashes of all values, with their versions. A part without points is not listed.</param>
internal readonly record struct PartDigest(long Key, ulong Digest)
{
    /// <summary>What it takes in an answer, in bytes.</summary>
    public const int Size = 16;

    /// <summary>The values of a shard or window; 0 for other parts.</summary>
    internal long Count { get; init; }
}

/// <summary>What a <see cref="ShardSession"/> asks either side. Each is one call, and may be repeated.</summary>
internal abstract record ShardRequest
{
    private ShardRequest()
    {
    }

    /// <summary>The digests of the parts of something. Answered by <see cref="ShardAnswer.Digests"/>.</summary>
    /// <param name="Level">What the parts are.</param>
    /// <param name="Shard">Of which shard; nothing if the parts are shards.</param>
    /// <param name="StartNs">The first nanosecond of what is divided, where that is a part of time.</param>
    /// <param name="Bits">It is 2^this ns long.</param>
    /// <param name="From">The first key that is wanted.</param>
    /// <param name="Through">Values with a higher version do not count: they may be on their way to one of the two.</param>
    public sealed record GetDigests(DigestLevel Level, int Shard, long StartNs, int Bits, long From, ulong Through)
        : ShardRequest
    {
        /// <summary>Where the parts are series: the part of time ends here, and <c>Bits</c> do not count.</summary>
        internal long? LastNs { get; init; }

        /// <summary>Set in a handoff. Another node at that address refuses, so that it confirms nothing in this name.</summary>
        internal NodeId Addressee { get; init; }

        internal bool IsFor(NodeId node) => Addressee.IsNone || Addressee == node;
    }

    /// <summary>Compressed rows from one time to another, both included. Answered by
    /// <see cref="ShardAnswer.Groups"/>.</summary>
    /// <remarks><c>Series</c> is empty for all, and has <see cref="ShardLimits.SeriesPerRequest"/> at most.</remarks>
    internal sealed record GetGroups(int Shard, long FirstNs, long LastNs, IReadOnlyList<long> Series, GroupCursor From)
        : ShardRequest;

    /// <summary>Points to unite with. Answered by <see cref="ShardAnswer.Stored"/> once they are durable.</summary>
    public sealed record StorePoints(IReadOnlyList<VersionedPoints> Points) : ShardRequest;
}

/// <summary>What either side answers.</summary>
internal abstract record ShardAnswer
{
    private ShardAnswer()
    {
    }

    /// <summary>Parts that have points.</summary>
    /// <param name="Parts">Keys ascend.</param>
    /// <param name="IsAll">There are no further ones; else there is at least one here, and the rest is asked for.</param>
    public sealed record Digests(IReadOnlyList<PartDigest> Parts, bool IsAll) : ShardAnswer;

    /// <summary>A page of <see cref="Blocks.GroupBatch"/>es with so many values; <c>Next</c> is null after the
    /// last.</summary>
    internal sealed record Groups(IReadOnlyList<VersionedPoints> Batches, long Values, GroupCursor? Next) : ShardAnswer;

    /// <summary>All but the refused points are durable.</summary>
    /// <param name="Rejected">Points that were too old for their retention policy, of another type than the field, or beyond a limit.</param>
    public sealed record Stored(int Rejected) : ShardAnswer
    {
        /// <summary>Points were rejected, but only because they have expired on that side.</summary>
        internal bool AreExpired { get; init; }
    }

    /// <summary>No answer now. The session ends; a later one may go better.</summary>
    /// <param name="Reason">What and why, in a sentence.</param>
    public sealed record Refused(string Reason) : ShardAnswer;
}

/// <summary>How large messages get: each stays below the 4 MiB of a call.</summary>
internal static class ShardLimits
{
    /// <summary>Parts of one answer.</summary>
    public const int PartsPerAnswer = 128 << 10;

    /// <summary>Series of one request.</summary>
    public const int SeriesPerRequest = 16 << 10;

    /// <summary>An answer with points ends with the batch that brings it here.</summary>
    public const int PointBytes = 2 << 20;
}

/// <summary>The next thing to do for a session.</summary>
/// <param name="Side">Who is asked.</param>
/// <param name="Request">What.</param>
internal sealed record ShardStep(SyncSide Side, ShardRequest Request);
