using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>What a member's process says about itself. The leader puts it into the replicated state.</summary>
/// <param name="Version">The version that the application declares.</param>
/// <param name="Build">A hash that identifies the code of its state machine.</param>
/// <param name="Voters">Its setting.</param>
/// <param name="IsStopping">It is stopping or has stopped in an orderly way, so another should have its vote.</param>
internal sealed record MemberProfile(int Version, ulong Build, int Voters, bool IsStopping)
{
    public static MemberProfile Read(ref ByteReader reader) =>
        new(reader.Count(int.MaxValue), reader.UInt64(), reader.Count(Configuration.MaxMembers), reader.Bool());

    public void Write(ByteWriter writer)
    {
        writer.Varint((ulong)Version);
        writer.UInt64(Build);
        writer.Varint((ulong)Voters);
        writer.Bool(IsStopping);
    }
}
