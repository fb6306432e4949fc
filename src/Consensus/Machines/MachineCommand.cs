using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>The data of a log entry: a byte for the kind, then its fields as varints.</summary>
internal abstract record MachineCommand
{
    private const byte BatchKind = 1, AdmitKind = 2, RemoveKind = 3, RaiseKind = 4, DeclareKind = 5, VerdictKind = 6;
    private const int MaxHostBytes = 255;

    /// <summary>Null for an unknown kind, or if the bytes are malformed. A batch refers to them.</summary>
    public static MachineCommand? Decode(ReadOnlyMemory<byte> data)
    {
        var reader = new ByteReader(data.Span);
        MachineCommand? command = reader.Byte() switch
        {
            BatchKind => new Batch(
                reader.Varint(), reader.Varint(), reader.Varint(), reader.Varint(), ReadItems(ref reader, data)),
            AdmitKind => new Admit(reader.Varint(), ReadAddress(ref reader)),
            RemoveKind => new Remove(reader.Varint()),
            RaiseKind => new Raise(),
            DeclareKind => new Declare(reader.Varint(), MemberProfile.Read(ref reader)),
            VerdictKind => new Verdict(OutcomeDigest.Read(ref reader), ReadNumbers(ref reader)),
            _ => null,
        };
        return reader.Ended ? command : null;
    }

    public static MachineCommand Of(Entry entry) => (entry.Kind == EntryKind.Command ? Decode(entry.Data) : null)
        ?? throw new UnknownFormat($"Entry {entry.Index} of the Raft log is of an unknown kind");

    /// <summary>The member of a batch, without decoding its commands; null for another kind.</summary>
    public static ulong? ProposerOf(ReadOnlySpan<byte> data) =>
        data is [BatchKind, .. var rest] ? new ByteReader(rest).Varint() : null;

    /// <summary>Reads varints up to the end.</summary>
    public static List<ulong> ReadNumbers(ref ByteReader reader)
    {
        List<ulong> numbers = [];
        while (reader is { Remaining: > 0, Failed: false })
        {
            numbers.Add(reader.Varint());
        }

        return numbers;
    }

    public static HostPort ReadAddress(ref ByteReader reader) =>
        new(reader.Text(MaxHostBytes), reader.Count(ushort.MaxValue));

    public static void WriteAddress(ByteWriter writer, HostPort address)
    {
        writer.Text(address.Host);
        writer.Varint((ulong)address.Port);
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter(64 + ((this as Batch)?.Items.Sum(item => item.Command.Length + 16) ?? 0));
        switch (this)
        {
            case Batch batch:
                writer.Byte(BatchKind);
                writer.Varint(batch.Member);
                writer.Varint(batch.JoinedAt);
                writer.Varint(batch.Boot);
                writer.Varint(batch.Floor);
                foreach (var (sequence, command) in batch.Items)
                {
                    writer.Varint(sequence);
                    writer.Bytes(command.Span);
                }

                break;
            case Admit admit:
                writer.Byte(AdmitKind);
                writer.Varint(admit.Member);
                WriteAddress(writer, admit.Address);
                break;
            case Remove remove:
                writer.Byte(RemoveKind);
                writer.Varint(remove.Member);
                break;
            case Raise:
                writer.Byte(RaiseKind);
                break;
            case Declare declare:
                writer.Byte(DeclareKind);
                writer.Varint(declare.Member);
                declare.Profile.Write(writer);
                break;
            case Verdict verdict:
                writer.Byte(VerdictKind);
                verdict.Digest.Write(writer);
                verdict.Rejected.ForEach(writer.Varint);
                break;
        }

        return writer.ToArray();
    }

    private static List<(ulong, ReadOnlyMemory<byte>)> ReadItems(ref ByteReader reader, ReadOnlyMemory<byte> data)
    {
        List<(ulong, ReadOnlyMemory<byte>)> items = [];
        while (reader is { Remaining: > 0, Failed: false })
        {
            var (sequence, length) = (reader.Varint(), reader.Bytes(MachineConfig.MaxCommandBytes).Length);
            items.Add((sequence, data.Slice(data.Length - reader.Remaining - length, length)));
        }

        return items;
    }

    /// <summary>The application's commands from one member.</summary>
    /// <param name="Member">Who proposes them.</param>
    /// <param name="JoinedAt">The index of its admission. A batch from an earlier membership is skipped.</param>
    /// <param name="Boot">Its restart counter. A batch from an earlier process is skipped.</param>
    /// <param name="Floor">It waits for no command with a lower sequence number.</param>
    /// <param name="Items">The commands.</param>
    public sealed record Batch(
        ulong Member, ulong JoinedAt, ulong Boot, ulong Floor,
        List<(ulong Sequence, ReadOnlyMemory<byte> Command)> Items) : MachineCommand;

    /// <summary>Adds a member, or changes its address.</summary>
    public sealed record Admit(ulong Member, HostPort Address) : MachineCommand;

    public sealed record Remove(ulong Member) : MachineCommand;

    /// <summary>Begins <see cref="GroupStage.Level4"/>. Release 0.3.0 reads neither this kind nor those below.</summary>
    public sealed record Raise : MachineCommand;

    public sealed record Declare(ulong Member, MemberProfile Profile) : MachineCommand;

    /// <summary>The group's outcomes, with the numbers of the commands that it rejected since the last verdict.</summary>
    public sealed record Verdict(OutcomeDigest Digest, List<ulong> Rejected) : MachineCommand;
}
