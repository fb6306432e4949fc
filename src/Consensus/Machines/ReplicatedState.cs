using Trefoil.Primitives;

namespace Trefoil.Consensus.Machines;

/// <summary>What a group may do. Stored in snapshots.</summary>
internal enum GroupStage : byte
{
    /// <summary>What 0.3.0 has stored. Its commands have no verdicts, and the first leader raises it.</summary>
    Level3 = 0,

    /// <summary>Imported at level 4. It serves nothing until it has its voters.</summary>
    Forming = 1,

    Level4 = 2,
}

/// <summary>The replicated state apart from the application's, which follows it in a snapshot.</summary>
/// <remarks>Raft's thread and the <see cref="Applier"/> each have one. Only the latter sees batches of commands, so
/// only its sessions and its <see cref="Digest"/> are current.</remarks>
internal sealed class ReplicatedState
{
    private const byte Level3Format = 1, Level4Format = 2;

    public ulong Index { get; private set; }

    public ulong Term { get; private set; }

    public Configuration Configuration { get; private set; } = Configuration.Empty;

    public SortedDictionary<ulong, Session> Members { get; } = [];

    public GroupStage Stage { get; private set; }

    /// <summary>The end of the entries from level 3. They have no verdicts, so a snapshot should cover them.</summary>
    public ulong UncheckedThrough { get; private set; }

    /// <summary>The lowest version among the members, when all of them last had a profile.</summary>
    public int Version { get; private set; }

    /// <summary>The version and build that all members have; null if they differ.</summary>
    public (int Version, ulong Build)? CommonCode { get; private set; }

    /// <summary>The outcomes that the group has agreed on.</summary>
    public OutcomeDigest Verdict { get; private set; }

    /// <summary>The numbers of the commands that verdicts have rejected. A snapshot needs none.</summary>
    public List<ulong> Rejected { get; } = [];

    /// <summary>The outcomes on this node.</summary>
    public OutcomeDigest Digest { get; set; }

    /// <summary>A snapshot of this state, without data.</summary>
    public Snapshot Head => new(Index, Term, Configuration, default);

    /// <summary>The state of a new group.</summary>
    public static ReplicatedState First(ulong term, GroupStage stage, IEnumerable<(ulong Id, HostPort Address)> voters)
    {
        var state = new ReplicatedState { Index = 1, Term = term, Stage = stage };
        foreach (var (id, address) in voters)
        {
            state.Apply(new MachineCommand.Admit(id, address));
        }

        state.Configuration = Configuration.Of([.. state.Members.Keys]);
        return state;
    }

    /// <summary>Also returns where the application's part of the snapshot begins.</summary>
    public static (ReplicatedState State, long Length) Read(Snapshot snapshot)
    {
        // The length is not stored, so read more and more.
        var most = Math.Min(snapshot.Length, 1 << 30);
        for (var count = Math.Min(most, 64 << 10); ; count = Math.Min(most, 4 * count))
        {
            var state = new ReplicatedState();
            (state.Index, state.Term, state.Configuration, _) = snapshot;
            var reader = new ByteReader(snapshot.Read(0, (int)count).Span);
            var format = reader.Byte();
            var isKnown = format is Level3Format or Level4Format;
            if (isKnown && state.TryRead(ref reader, format))
            {
                return (state, count - reader.Remaining);
            }

            if (!isKnown || count == most)
            {
                throw new UnknownFormat($"The snapshot of the state machine has format {format}");
            }
        }
    }

    /// <summary>Applies any entry but a batch. Returns the member that proposed a batch, and otherwise null.</summary>
    public ulong? Apply(Entry entry)
    {
        Invariant.Check(entry.Index == Index + 1, "entries are applied in order", entry.Index, Index);
        (Index, Term) = (entry.Index, entry.Term);
        switch (entry.Kind)
        {
            case EntryKind.NoOp: break;
            case EntryKind.Configuration:
                var outcome = ConfigurationCodec.ApplyEntry(Configuration, entry.Data.Span);
                Configuration = outcome.Configuration ?? Configuration;
                break;
            case EntryKind.Command when MachineCommand.ProposerOf(entry.Data.Span) is { } proposer: return proposer;
            default: Apply(MachineCommand.Of(entry)); break;
        }

        return null;
    }

    public byte[] Encode()
    {
        var writer = new ByteWriter();
        writer.Byte(Stage == GroupStage.Level3 ? Level3Format : Level4Format);
        writer.Varint((ulong)Members.Count);
        foreach (var (id, session) in Members)
        {
            writer.Varint(id);
            session.Write(writer);
        }

        if (Stage != GroupStage.Level3)
        {
            writer.Byte((byte)Stage);
            writer.Varint((ulong)Version);
            Verdict.Write(writer);
            Digest.Write(writer);
            foreach (var session in Members.Values)
            {
                writer.Bool(session.Profile is not null);
                session.Profile?.Write(writer);
            }
        }

        return writer.ToArray();
    }

    private bool TryRead(ref ByteReader reader, byte format)
    {
        for (var count = reader.Count(Configuration.MaxMembers); count > 0; count--)
        {
            Members[reader.Varint()] = Session.Read(ref reader);
        }

        if (format == Level4Format)
        {
            (Stage, Version) = ((GroupStage)reader.Count((int)GroupStage.Level4), reader.Count(int.MaxValue));
            (Verdict, Digest) = (OutcomeDigest.Read(ref reader), OutcomeDigest.Read(ref reader));
            foreach (var session in Members.Values)
            {
                session.Profile = reader.Bool() ? MemberProfile.Read(ref reader) : null;
            }
        }

        CompareProfiles();
        return !reader.Failed;
    }

    private void Apply(MachineCommand command)
    {
        switch (command)
        {
            case MachineCommand.Verdict verdict:
                Verdict = verdict.Digest;
                Rejected.AddRange(verdict.Rejected);
                return;
            case MachineCommand.Admit admit:
                Members.TryAdd(admit.Member, new(Index));
                Members[admit.Member].Address = admit.Address;
                break;
            case MachineCommand.Remove remove: Members.Remove(remove.Member); break;
            case MachineCommand.Raise:
                (Stage, UncheckedThrough) = (GroupStage.Level4, Stage == GroupStage.Level3 ? Index : 0);
                break;
            case MachineCommand.Declare declare when Members.TryGetValue(declare.Member, out var session):
                session.Profile = declare.Profile;
                break;
        }

        CompareProfiles();
    }

    private void CompareProfiles()
    {
        CommonCode = null;
        if (Members.Count > 0 && Members.Values.All(member => member.Profile is not null))
        {
            var codes = Members.Values.Select(member => (member.Profile!.Version, member.Profile.Build)).ToList();
            Version = codes.Min(code => code.Version);
            CommonCode = codes.TrueForAll(code => code == codes[0]) ? codes[0] : null;
        }
    }
}
