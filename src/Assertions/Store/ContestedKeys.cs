using System.Buffers.Binary;
using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Store;

/// <summary>The keys of the <see cref="ContestedIndex"/>. They exist from feature level 3.</summary>
/// <remarks>
/// <code>
/// w                     → arrival(8)   the index reflects all arrivals up to this one
///                         [1]          from feature level 5: it has the latent conflicts too
/// x path 0 place        → nothing      a contested key, under the empty path and its subject's first four ancestors
/// y subject 0 predicate → rank(4)      where that key is listed
/// z id(32)              → names        the key of a redacted claim, until the index has dealt with it
/// </code>
/// A place is rank(4) subject 0 predicate. The rank is a million minus the conflict, big-endian.
/// A latent conflict is a key that is agreed, but may be contested at some time or with normalized values. It ranks last.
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
