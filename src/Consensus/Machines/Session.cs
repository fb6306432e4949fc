using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>One member in the replicated state, with the outcomes that it may still wait for.</summary>
/// <remarks>They are in snapshots, because a member may get a snapshot in place of its own commands.</remarks>
internal sealed class Session(ulong joinedAt)
{
    /// <summary>The log index of its admission.</summary>
    public ulong JoinedAt => joinedAt;

    public HostPort Address { get; set; }

    /// <summary>Null until it has reported one, which needs level 4.</summary>
    public MemberProfile? Profile { get; set; }

    public ulong Boot { get; private set; }

    public ulong Floor { get; private set; }

    /// <summary>By sequence number, from <see cref="Floor"/> on.</summary>
    public Dictionary<ulong, Outcome> Outcomes { get; } = [];

    public static Session Read(ref ByteReader reader)
    {
        var session = new Session(reader.Varint())
        {
            Address = MachineCommand.ReadAddress(ref reader),
            Boot = reader.Varint(),
            Floor = reader.Varint(),
        };
        for (var count = reader.Count(reader.Remaining); count > 0 && !reader.Failed; count--)
        {
            session.Outcomes[reader.Varint()] = new(
                (OutcomeKind)reader.Byte(), reader.Bytes(int.MaxValue).ToArray(), reader.Text(int.MaxValue));
        }

        return session;
    }

    public void Write(ByteWriter writer)
    {
        writer.Varint(JoinedAt);
        MachineCommand.WriteAddress(writer, Address);
        writer.Varint(Boot);
        writer.Varint(Floor);
        writer.Varint((ulong)Outcomes.Count);
        foreach (var (sequence, outcome) in Outcomes.OrderBy(each => each.Key))
        {
            writer.Varint(sequence);
            writer.Byte((byte)outcome.Kind);
            writer.Bytes(outcome.Result);
            writer.Text(outcome.Message);
        }
    }

    /// <summary>Forgets what the member no longer waits for.</summary>
    public void Advance(ulong boot, ulong floor)
    {
        if (boot > Boot)
        {
            (Boot, Floor) = (boot, floor);
            Outcomes.Clear();
        }

        for (; Floor < floor && Outcomes.Count > 0; Floor++)
        {
            Outcomes.Remove(Floor);
        }

        Floor = Math.Max(Floor, floor);
    }
}
