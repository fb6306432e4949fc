using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>What a request writes into one range.</summary>
/// <param name="range">Which; null where nobody shares any.</param>
/// <param name="make">Makes its records, at most once, with readings of the clock.</param>
internal sealed class RangeWrite(RangeDescriptor? range, Action<Func<HybridTime>, List<Record>> make)
{
    /// <summary>The same records as they were sent again, after the range's owners had changed.</summary>
    private List<RangeWrite>? _resent;

    /// <summary>The write of its records that got later times.</summary>
    private RangeWrite? _repeated;

    /// <summary>Which range.</summary>
    public RangeDescriptor? Range => range;

    /// <summary>It goes to every member, not to owners alone: others may still have what it is about from the time when they were owners.</summary>
    public bool IsForAll { get; init; }

    /// <summary>It retracts or redacts, which a full disk does not refuse.</summary>
    internal bool IsRemoval { get; init; }

    /// <summary>The place of its first record among those of the request.</summary>
    public int First { get; private set; }

    /// <summary>How many there are.</summary>
    public int Count { get; private set; }

    /// <summary>Where durable copies are.</summary>
    public IReadOnlyList<NodeId> Copies => Quorum?.Holders ?? [];

    /// <summary>There are as many as were asked for.</summary>
    public bool IsEnough => (_repeated ?? this).Quorum?.IsEnough == true;

    /// <summary>Some of its records have a later time than they were made with.</summary>
    internal bool IsRepeated => _repeated is not null;

    /// <summary>
    /// A majority was asked for, but that of the current owners has not confirmed it. Reads may miss it.
    /// </summary>
    internal bool LacksQuorum => _repeated?.LacksQuorum == true
        || (_resent?.Exists(part => part.LacksQuorum) ?? (IsUnfenced || Quorum?.LacksQuorum == true));

    /// <summary>An owner has a newer map, and there was no time to check or repeat the write by it.</summary>
    internal bool IsUnfenced { get; set; }

    /// <summary>Its copies and pending answers, once it has begun.</summary>
    internal QuorumWrite? Quorum { get; set; }

    /// <summary>Writes of the same records to the ranges that have taken this one's place.</summary>
    internal List<RangeWrite> Resend(Ownership map) => _resent =
    [
        .. (range is null ? [] : map.Overlapping(range))
            .Select(part => new RangeWrite(part, make) { First = First, Count = Count }),
    ];

    internal RangeWrite Repeat(List<Record> records) => _repeated = new(range, (_, made) => made.AddRange(records));

    internal void Make(Func<HybridTime> clock, List<Record> records)
    {
        First = records.Count;
        make(clock, records);
        Count = records.Count - First;
    }
}
