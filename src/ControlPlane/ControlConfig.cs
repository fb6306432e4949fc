using Trefoil.Consensus;
using Trefoil.Sharding.Ranges;

namespace Trefoil.ControlPlane;

/// <summary>The timing and limits of the control plane. Immutable; the defaults suit a LAN.</summary>
internal sealed record ControlConfig
{
    /// <summary>
    /// The kinds for which members report <see cref="ControlInput.RangesSynced"/>, so that the leader can wait.
    /// </summary>
    internal IReadOnlyList<RangeKind> FencedKinds { get; init; } = [];

    /// <summary>Raft's own settings; its id is set by the control node for each join.</summary>
    public RaftConfig Raft { get; init; } = new() { Id = 1 };

    /// <summary>Found a cluster of one when the identity names none. False: wait for a cluster that takes this node in.</summary>
    public bool Bootstrap { get; init; } = true;

    /// <summary>How often beacons, retries and the voter controller are looked at. Smaller reacts sooner, costs wake-ups.</summary>
    public TimeSpan Housekeeping { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>A proposal that has not come back is sent again after this long (same request id, so at most once applied).</summary>
    public TimeSpan ProposalRetry { get; init; } = TimeSpan.FromMilliseconds(250);

    /// <summary>A proposal not seen committed by then is answered as unconfirmed: it may still take effect.</summary>
    public TimeSpan ProposalTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Removing a voter first replaces it, so FORGET gets longer than other proposals.</summary>
    public TimeSpan RemovalTimeout { get; init; } = TimeSpan.FromSeconds(15);

    /// <summary>The leader tells every non-voter who it is and how far the log goes this often.</summary>
    public TimeSpan Beacon { get; init; } = TimeSpan.FromMilliseconds(500);

    /// <summary>A voter must be silent to Raft and dead to SWIM for this long before it is replaced.</summary>
    public TimeSpan VoterStability { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>How long a primary may answer after it asked for leave (correctness.md, 3). Longer than an election takes, or every election would stop writes.</summary>
    public TimeSpan Lease { get; init; } = TimeSpan.FromMilliseconds(1500);

    /// <summary>How often it asks.</summary>
    public TimeSpan LeaseInterval { get; init; } = TimeSpan.FromMilliseconds(300);

    /// <summary>A primary whose replicas are all dead gets another shard's after this long.</summary>
    public TimeSpan OrphanStability { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Cluster-wide settings that a leader proposes where the cluster has none of that name.</summary>
    public IReadOnlyList<Sharding.Setting> Settings { get; init; } = [];

    /// <summary>How long a lone node waits for an answer to its offer before it asks for the offer to be cancelled.</summary>
    public TimeSpan OfferTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>The log is compacted behind a snapshot after this many applied entries.</summary>
    public int CompactEvery { get; init; } = 4096;

    /// <summary>Entries kept behind the snapshot for voters that lag, and for pulls.</summary>
    public int KeepEntries { get; init; } = 1024;

    /// <summary>Proposals of this node in flight at once; one more is refused at once. Half of what the machine remembers.</summary>
    public int MaxPending { get; init; } = 128;

    /// <summary>Longer than the members' calls to an absent node are apart.</summary>
    internal const int DefaultFoundingWaitMs = 1500;

    /// <summary>How long an empty node listens for members that expect it, before it founds a cluster.</summary>
    internal TimeSpan FoundingWait { get; init; }

    /// <summary>Whether its seeds decide which cluster this node joins.</summary>
    internal bool HasSeeds { get; init; }

    /// <summary>The lease of a cluster that this node founds. Unless it is the default, it overrides <see cref="Lease"/>.</summary>
    internal int FoundingLeaseMs { get; init; } = ClusterLease.DefaultMs;

    /// <summary>The feature level of every cluster that this node founds.</summary>
    internal int FoundingLevel { get; init; } = Sharding.FeatureLevel.Newest;

    /// <summary>Whether the first cluster that this node founds is managed.</summary>
    internal bool IsManaged { get; init; }

    /// <summary>Whether that cluster is sharded. Otherwise it is standalone.</summary>
    internal bool IsSharded { get; init; }

    /// <summary>That cluster's setting <c>shards</c>; empty for none.</summary>
    internal string Shards { get; init; } = "";

    /// <summary>The wall clock at time zero, in milliseconds since 1970. Only used to timestamp records.</summary>
    internal long StartedAtMs { get; init; }
}
