using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Replication.Repair;

/// <summary>How a data model compares its ranges.</summary>
/// <param name="Model">Its name in reports.</param>
/// <param name="SourcesNeeded">From how many of a range's serving owners a learner must have copied it.</param>
internal sealed record RepairRules(string Model, Func<int, int> SourcesNeeded)
{
    /// <summary>A routine comparison ignores writes younger than this, which may still be in flight.</summary>
    public TimeSpan Settling { get; init; }

    /// <summary>One comparison covers all ranges that are shared with a peer. Otherwise each has its own.</summary>
    public bool IsPerPeer { get; init; }
}

/// <summary>A comparison that a data model wants to be run regularly.</summary>
/// <param name="Schedule">Its set and its peer.</param>
/// <param name="Ranges">What it compares. None for the common set.</param>
/// <param name="IsHandoff">This node does not own the ranges, and only sends what it has of them.</param>
internal sealed record RepairTarget(SyncTarget Schedule, IReadOnlyList<RangeDescriptor> Ranges, bool IsHandoff)
{
    public SyncPair Pair => Schedule.Pair;
}

/// <summary>One run of a <see cref="RepairTarget"/>.</summary>
internal sealed class RepairJob(RepairTarget target, TimeSpan began, JournalMark? mark)
{
    public RepairTarget Target => target;

    public SyncPair Pair => target.Pair;

    public TimeSpan Began => began;

    /// <summary>Set if a read barrier relies on this comparison, which must then include the newest writes.</summary>
    public JournalMark? Mark => mark;

    /// <summary>When it last made a step; null before the first.</summary>
    public TimeSpan? SteppedAt { get; set; }
}

/// <summary>How a <see cref="RepairJob"/> has ended.</summary>
/// <param name="IsComplete">It ran to its end.</param>
/// <param name="Copied">The ranges that the receiving side has got in full, even if the job failed later.</param>
internal sealed record RepairResult(bool IsComplete, IReadOnlyList<RangeDescriptor> Copied)
{
    /// <summary>The sets of which the receiving side has refused something.</summary>
    public IReadOnlyList<ulong> Refused { get; init; } = [];

    /// <summary>It found no difference, so a routine repetition can wait in proportion to its cost.</summary>
    public bool MayRest { get; init; }
}
