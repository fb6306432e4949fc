namespace Trefoil.Consensus.Machines;

/// <summary>The timing and limits of a <see cref="MachineNode"/>.</summary>
internal sealed record MachineConfig
{
    public const int MaxCommandBytes = 1 << 20;

    /// <summary>Not a setting, because it is unsafe for two nodes to differ in it.</summary>
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(1);

    public static readonly TimeSpan Housekeeping = TimeSpan.FromMilliseconds(100);

    /// <summary>A message to the leader that has had no effect is sent again after this long.</summary>
    public static readonly TimeSpan Retry = TimeSpan.FromMilliseconds(500);

    public RaftConfig Raft { get; init; } = new() { Id = 1 };

    /// <summary>How many nodes found a group, and how many vote in it. Further nodes are learners.</summary>
    public int Voters { get; init; } = 3;

    public bool MayFound { get; init; } = true;

    /// <summary>The stage of a new group. Only the simulation sets it, to begin with what 0.3.0 has stored.</summary>
    public GroupStage FirstStage { get; init; } = GroupStage.Level4;

    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>A learner that is silent for this long is removed, and such a voter is replaced by a learner.</summary>
    public TimeSpan ReplaceAfter { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>How long a leader waits for its leader services to end, before it hands over anyway.</summary>
    public TimeSpan HandOverTimeout { get; init; } = TimeSpan.FromSeconds(20);

    /// <summary>See <see cref="MemberProfile"/>.</summary>
    public int Version { get; init; }

    /// <summary>See <see cref="MemberProfile"/>.</summary>
    public ulong Build { get; init; }

    /// <summary>One to two times this much of the committed log stays in memory.</summary>
    public long CacheBytes { get; init; } = 1 << 20;

    /// <summary>The log is compacted once it is larger than this, and larger than the last snapshot.</summary>
    public long CompactBytes { get; init; } = 16 << 20;

    /// <summary>Entries that compaction keeps for members that lag.</summary>
    public int KeepEntries { get; init; } = 128;

    /// <summary>About what an entry takes in memory.</summary>
    public static int SizeOf(Entry entry) => entry.Data.Length + 128;
}
