using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>The wire format of <see cref="MachineMessage"/>: a byte for the kind, then its fields.</summary>
internal static class MachineCodec
{
    private enum Kind : byte
    {
        Raft = 1,
        Hello,
        Exists,
        Forward,
        ReadRequest,
        ReadReply,
        Leave,
        Left,
        Report,
        Fetch,
        Copy,
        NoCopy,
    }

    public static void Write(ByteWriter writer, MachineMessage message)
    {
        switch (message)
        {
            case MachineMessage.Raft m:
                Put(Kind.Raft);
                RaftCodec.Write(writer, m.Message);
                break;
            case MachineMessage.Forward m:
                Put(Kind.Forward);
                writer.Raw(m.Entry);
                break;
            case MachineMessage.Hello m: Put(Kind.Hello, m.Attempt, m.Pledge.Candidate, m.Pledge.Attempt); break;
            case MachineMessage.Exists: Put(Kind.Exists); break;
            case MachineMessage.ReadRequest m: Put(Kind.ReadRequest, m.Round); break;
            case MachineMessage.ReadReply m: Put(Kind.ReadReply, m.Round, m.Index); break;
            case MachineMessage.Leave: Put(Kind.Leave); break;
            case MachineMessage.Left m: Put(Kind.Left, m.Member); break;
            case MachineMessage.Fetch m: Put(Kind.Fetch, m.Needed, (ulong)m.Version, m.Index, m.Offset); break;
            case MachineMessage.NoCopy m: Put(Kind.NoCopy, m.IsComing ? 1UL : 0); break;
            case MachineMessage.Copy m:
                Put(Kind.Copy);
                RaftCodec.Write(writer, m.Chunk);
                break;
            case MachineMessage.Report m:
                Put(Kind.Report, m.Boot);
                m.Profile.Write(writer);
                writer.Byte((byte)m.Standing);
                writer.Bool(m.NeedsVerdict);
                writer.Varint(m.EagerThrough);
                writer.Varint((ulong)m.Digests.Count);
                m.Digests.ForEach(digest => digest.Write(writer));
                m.Rejected.ForEach(writer.Varint);
                break;
        }

        void Put(Kind kind, params ReadOnlySpan<ulong> fields)
        {
            writer.Byte((byte)kind);
            foreach (var field in fields)
            {
                writer.Varint(field);
            }
        }
    }

    /// <summary>Null if the bytes are malformed. The message does not refer to them.</summary>
    public static MachineMessage? Read(ReadOnlySpan<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        MachineMessage? message = (Kind)reader.Byte() switch
        {
            Kind.Raft => RaftCodec.TryRead(ref reader, out var raft) ? new MachineMessage.Raft(raft) : null,
            Kind.Hello => new MachineMessage.Hello(reader.Varint(), new(reader.Varint(), reader.Varint())),
            Kind.Exists => new MachineMessage.Exists(),
            Kind.Forward => ForwardOf(reader.Raw(reader.Remaining).ToArray()),
            Kind.ReadRequest => new MachineMessage.ReadRequest(reader.Varint()),
            Kind.ReadReply => new MachineMessage.ReadReply(reader.Varint(), reader.Varint()),
            Kind.Leave => new MachineMessage.Leave(),
            Kind.Left => new MachineMessage.Left(reader.Varint()),
            Kind.Report => ReadReport(ref reader),
            Kind.Fetch => new MachineMessage.Fetch(
                reader.Varint(), reader.Count(int.MaxValue), reader.Varint(), reader.Varint()),
            Kind.Copy when RaftCodec.TryRead(ref reader, out var raft) && raft is RaftMessage.SnapshotChunk chunk =>
                new MachineMessage.Copy(chunk),
            Kind.NoCopy => new MachineMessage.NoCopy(reader.Bool()),
            _ => null,
        };
        return reader.Ended ? message : null;
    }

    private static MachineMessage.Report? ReadReport(ref ByteReader reader)
    {
        var report = new MachineMessage.Report(
            reader.Varint(), MemberProfile.Read(ref reader), (Standing)reader.Count((int)Standing.Stranded),
            reader.Bool(), reader.Varint(), [], []);
        for (var count = reader.Count(reader.Remaining); count > 0 && !reader.Failed; count--)
        {
            report.Digests.Add(OutcomeDigest.Read(ref reader));
        }

        return report.Digests.Count > 0 ? report with { Rejected = MachineCommand.ReadNumbers(ref reader) } : null;
    }

    /// <summary>A malformed entry would stop every node that applies it.</summary>
    private static MachineMessage.Forward? ForwardOf(byte[] entry) =>
        MachineCommand.Decode(entry) is MachineCommand.Batch ? new(entry) : null;
}
