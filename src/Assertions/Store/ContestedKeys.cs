using System.Buffers.Binary;
using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Store;

/// <summary>The keys of the <see cref="ContestedIndex"/>. They exist from feature level 3.</summary>
/// <remarks>
/// <code>
/// w                     → zero(8)      there is an index; any other value is the progress of a release before 0.6.0
/// w 1                   → arrival(8) time(8)   the index reflects all arrivals up to this one, as of this time
///                         [arrival(8) id(32)]  a scan that began at this arrival has passed the key of this claim
/// w 2 time(8) id(32)    → nothing      the claim's validity begins or ends then, so its key must be ranked again
/// x path 0 place        → nothing      a contested key, under the empty path and its subject's first four ancestors
/// y subject 0 predicate → rank(4)      where that key is listed
/// z id(32)              → names        the key of a redacted claim, until the index has dealt with it
/// </code>
/// A place is rank(4) subject 0 predicate. The rank is a million minus the conflict, big-endian.
/// A latent conflict is a key that is not contested, but may be at another time or with normalized texts.
/// It ranks last.
/// Earlier releases rank by other rules. They take the zero for an empty index and rank all keys again, as this one
/// does when it finds their progress. So a node can change between them at any feature level.
/// </remarks>
internal static class ContestedKeys
{
    public const byte Progress = (byte)'w';
    public const byte Lists = (byte)'x';
    public const byte Ranks = (byte)'y';
    public const byte Redacted = (byte)'z';

    public const int RankSize = sizeof(uint);

    private const int MaxDepth = 4;

    public static ReadOnlySpan<byte> LatentRank => [0xFF, 0, 0, 0];

    public static ReadOnlySpan<byte> Position => [Progress, 1];

    public static byte[] Due(long ms, AssertionId id)
    {
        byte[] key = [Progress, 2, .. new byte[sizeof(long)], .. id.ToArray()];
        BinaryPrimitives.WriteInt64BigEndian(key.AsSpan(2), ms);
        return key;
    }

    public static (long Ms, AssertionId Id) ReadDue(ReadOnlySpan<byte> key) =>
        (BinaryPrimitives.ReadInt64BigEndian(key[2..]), AssertionId.Read(key[^AssertionId.Size..]));

    public static byte[] NamesOf(ClaimKey key) => [.. key.Subject.Span, 0, .. key.Predicate.Span];

    public static ClaimKey KeyOf(ReadOnlySpan<byte> names)
    {
        var (bytes, zero) = (names.ToArray(), names.IndexOf((byte)0));
        ConceptPath.TryCreate(Utf8Text.Checked(bytes.AsMemory(0, zero)), out var subject);
        return new(subject, Utf8Text.Checked(bytes.AsMemory(zero + 1)));
    }

    public static byte[] RankOf(uint conflictPpm)
    {
        var rank = new byte[RankSize];
        BinaryPrimitives.WriteUInt32BigEndian(rank, Ppm.One - conflictPpm);
        return rank;
    }

    public static uint ConflictOf(ReadOnlySpan<byte> place) =>
        place.StartsWith(LatentRank) ? 0 : Ppm.One - BinaryPrimitives.ReadUInt32BigEndian(place);

    /// <summary>The key prefixes of the lists that a subject is in, the broadest first.</summary>
    public static List<byte[]> ListsOf(ReadOnlySpan<byte> subject)
    {
        List<byte[]> lists = [[Lists, 0]];
        for (var end = 1; end <= subject.Length && lists.Count <= MaxDepth; end++)
        {
            if (end == subject.Length || subject[end] == '/')
            {
                lists.Add([Lists, .. subject[..end], 0]);
            }
        }

        return lists;
    }

    /// <summary>The narrowest list that has all subjects under a prefix. It may have others too.</summary>
    public static byte[] ListFor(ReadOnlySpan<byte> prefix) =>
        ListsOf(prefix is [.. var path, (byte)'/'] ? path : prefix)[^1];
}
