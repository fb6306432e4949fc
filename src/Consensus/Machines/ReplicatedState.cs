using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>The application's state and the members, whose sessions let each command be applied once.</summary>
internal sealed class ReplicatedState(IMachine machine)
{
    private const byte Format = 1;

    public SortedDictionary<ulong, Session> Members { get; } = [];

    public void Apply(ulong index, MachineCommand command)
    {
        switch (command)
        {
            case MachineCommand.Admit admit:
                Members.TryAdd(admit.Member, new(index));
                Members[admit.Member].Address = admit.Address;
                break;
            case MachineCommand.Remove remove:
                Members.Remove(remove.Member);
                break;
            case MachineCommand.Batch batch when Members.TryGetValue(batch.Member, out var session)
                && batch.JoinedAt == session.JoinedAt && batch.Boot >= session.Boot:
                session.Advance(batch.Boot, batch.Floor);
                foreach (var (sequence, data) in batch.Items)
                {
                    if (sequence >= session.Floor && !session.Outcomes.ContainsKey(sequence))
                    {
                        session.Outcomes.Add(sequence, machine.Apply(data.Span));
                    }
                }

                break;
        }
    }

    public byte[] Snapshot()
    {
        var writer = new ByteWriter();
        writer.Byte(Format);
        writer.Varint((ulong)Members.Count);
        foreach (var (id, session) in Members)
        {
            writer.Varint(id);
            session.Write(writer);
        }

        writer.Raw(machine.Snapshot());
        return writer.ToArray();
    }

    public void Restore(ReadOnlySpan<byte> snapshot)
    {
        var reader = new ByteReader(snapshot);
        var format = reader.Byte();
        Members.Clear();
        for (var count = format == Format ? reader.Count(Configuration.MaxMembers) : 0; count > 0; count--)
        {
            Members[reader.Varint()] = Session.Read(ref reader);
        }

        machine.Restore(format == Format && !reader.Failed
            ? reader.Rest
            : throw new UnknownFormat($"The snapshot of the state machine has format {format}"));
    }
}
