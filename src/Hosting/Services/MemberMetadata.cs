using Trefoil.Consensus.Membership;
using Trefoil.Primitives;

namespace Trefoil.Hosting.Services;

/// <summary>What a member gossips: a byte of flags, the number of tags, and their names and values.</summary>
/// <remarks>Further bytes are ignored, so that a later release can add fields.</remarks>
internal static class MemberMetadata
{
    private const byte RaftFlag = 1, Level4Flag = 2;

    public static byte[] Encode(IDictionary<string, string> tags, bool hasRaft)
    {
        var writer = new ByteWriter();
        writer.Byte((byte)(hasRaft ? RaftFlag | Level4Flag : 0));
        writer.Varint((ulong)tags.Count);
        foreach (var (name, value) in tags.OrderBy(tag => tag.Key, StringComparer.Ordinal))
        {
            writer.Text(name);
            writer.Text(value ?? "");
        }

        return writer.ToArray();
    }

    /// <summary>Where the member accepts Raft's messages; null if it does not run Raft.</summary>
    public static HostPort? RaftAddressOf(Member member) =>
        member.Metadata.Span is [var flags, ..] && (flags & RaftFlag) != 0 && member.Address.Port < ushort.MaxValue
            ? member.Address with { Port = member.Address.Port + 1 }
            : null;

    public static bool HasLevel4(Member member) => member.Metadata.Span is [var flags, ..] && (flags & Level4Flag) != 0;

    public static ClusterMember Show(Member member, NodeId self)
    {
        const int max = SwimLimits.MaxMetadataBytes;
        var reader = new ByteReader(member.Metadata.Span);
        var tags = new SortedDictionary<string, string>(StringComparer.Ordinal);
        reader.Byte();
        for (var count = reader.Count(max); count > 0 && !reader.Failed; count--)
        {
            tags[reader.Text(max)] = reader.Text(max);
        }

        return new($"{member.Id}", member.Address.Host, member.Address.Port, tags.AsReadOnly(), member.Id == self);
    }
}
