using Trefoil.Assertions.Sync;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Replication.Repair;
using Trefoil.Sharding;
using Trefoil.Sharding.Copies;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>What a <see cref="SyncSession"/> compares for one job of the repair round, and with whom.</summary>
/// <param name="Job">The job.</param>
/// <param name="Set">A range, or the records without a subject.</param>
/// <param name="Peer">The other node.</param>
/// <param name="Root">For a handoff, the digest of the records here when it began.</param>
internal sealed record ClaimComparison(RepairJob Job, SetName Set, ClusterPeer Peer, SetDigest Root)
{
    /// <inheritdoc cref="SyncSession.Settles"/>
    public bool Settles { get; init; }
}

/// <summary>A range that this node does not own, and the digest of the records that it holds of it.</summary>
/// <remarks>
/// They are from before the node joined, or before the range moved. The digest is null until they are counted.
/// </remarks>
internal sealed record StrayRange(RangeDescriptor Range, SetDigest? Root);

/// <summary>
/// The anti-entropy repair of claims: names the comparisons for the repair round. Pure, with one owner.
/// </summary>
/// <remarks>
/// Stray records are handed to all owners and then dropped. A node that is leaving hands them to one owner and
/// keeps them. A handoff is repeated when the records or their range change.
/// </remarks>
internal sealed class ClaimRepair(BarrierRound barriers, Prng random)
{
    /// <summary>
    /// Marks the set of a handoff, so that it has a schedule apart from the same range's comparisons.
    /// </summary>
    private const ulong HandoffBit = 1UL << 63;

    private static readonly RepairRules Rules = new(CopyProgress.Claims, SourcesNeeded: static _ => 1);

    private readonly Handoffs<SetDigest> _handoffs = new();
    private readonly Dictionary<ulong, SetDigest> _partlyRefused = [];
    private List<StrayRange> _strays = []; // those that lack a confirmation
    private ClusterMap? _map;

    /// <summary>Dead nodes are no targets, so every peer that it asks about is up.</summary>
    public RepairRound Round { get; } = new(Rules, barriers, isUp: static _ => true, random);

    /// <summary>The version of the ranges by which owners have all stray records; null if they lack some.</summary>
    public ulong? HandedOffBy => _strays.TrueForAll(IsWithAnOwner) ? _map?.RangesVersion : null;

    /// <summary>Whether a comparison leaves this node with everything that its peer had.</summary>
    public static bool HasAll(SyncReport report) => report.IsComplete && report.RefusedHere == 0;

    /// <summary>
    /// The argument of <see cref="Follow"/>. It may wait for a commit, so hold no lock that reads need.
    /// </summary>
    public static List<StrayRange> StraysIn(RangeTrees trees, ClusterMap map) =>
    [
        .. from range in map.Ranges.Ranges
           where !range.IsOwnedBy(map.Self)
           let size = trees.SizeOf(range.Id)
           where size is not { Records: 0 }
           select new StrayRange(range, size?.Root),
    ];

    /// <summary>Call it several times a second.</summary>
    public void Follow(ClusterMap map, List<StrayRange> strays, TimeSpan now)
    {
        Plan(map, strays, now);
        Round.Tick(now);
    }

    /// <summary>Whether every owner serves the range and has confirmed all of these records.</summary>
    public bool MayDrop(StrayRange stray) =>
        Drops(_map!) && IsWithAllOwners(stray) && stray.Range.Owners.All(owner => owner.IsServing)
        && _partlyRefused.GetValueOrDefault(stray.Range.Id) != stray.Root
        && !RangeSettings.MayGoTo(_map!.Topology, RangeKind.Assertions, stray.Range, _map.Self);

    /// <summary>The comparison that begins now; null if none is due.</summary>
    public ClaimComparison? Begin(TimeSpan now)
    {
        if (Round.Begin(now) is not { } job)
        {
            return null;
        }

        var set = job.Target.Ranges is [var range] ? new SetName(range.Id, range.Generation) : RangeTrees.Bodiless;
        return new(
            job, set, _map!.Find(job.Pair.Node)!, _strays.Find(stray => stray.Range.Id == set.Id)?.Root ?? default)
        {
            Settles = Round.MayPause(now),
        };
    }

    /// <summary>A comparison has made a step, from one report to another.</summary>
    public void Advance(ClaimComparison comparison, SyncReport before, SyncReport after)
    {
        var (there, here) = (after.PeerRecords, after.Records);
        if (SyncSession.LacksMost(here, there) || there - here >= RangeRefill.ManyItems)
        {
            Round.Refill.Lacks(comparison.Job.Pair.Set, comparison.Peer.Id, there, here);
        }

        if (after.Failure is null && after.BytesReceived > 0)
        {
            Round.Refill.Advanced(
                after.RecordsReceived - before.RecordsReceived, after.RecordBytesReceived - before.RecordBytesReceived);
        }
    }

    public void End(ClaimComparison comparison, SyncReport report, TimeSpan now)
    {
        var (job, set, peer, _) = comparison;
        if (job.Target.IsHandoff)
        {
            EndHandoff(comparison, report, now);
            return;
        }

        if (HasAll(report))
        {
            Round.Refill.Compared(set.Id, peer.Id, report.PeerRecords);
        }
        else if (report.Failure is not null || report.RefusedHere > 0)
        {
            Round.Refill.Failed(peer.Rpc.ToString(), report.Failure ?? $"{report.RefusedHere} of its records are invalid");
        }

        var copied = HasAll(report) ? job.Target.Ranges : [];
        Round.End(job, new(report.IsComplete, copied) { Refused = report.RefusedHere > 0 ? [set.Id] : [] }, now);
    }

    private static bool Drops(ClusterMap map) => !map.Topology.IsLeaving(map.Self);

    private bool IsWithAnOwner(StrayRange stray) => stray.Root is { } root && _handoffs.IsWithAnOwner(stray.Range, root);

    private bool IsWithAllOwners(StrayRange stray) =>
        stray.Root is { } root && _handoffs.IsWithAllOwners(stray.Range, root);

    private void EndHandoff(ClaimComparison comparison, SyncReport report, TimeSpan now)
    {
        // If the target is still wanted after this, further records have come, and it is retried like a failure.
        Round.End(comparison.Job, new(IsComplete: false, []), now);
        if (report.Refused > 0)
        {
            _partlyRefused[comparison.Set.Id] = comparison.Root;
        }

        if (report.Failure is null)
        {
            _handoffs.Confirmed(comparison.Job.Target.Ranges[0], comparison.Root, comparison.Peer.Id);
            Plan(_map!, _strays, now, isConfirmed: true);
        }
    }

    private void Plan(ClusterMap map, List<StrayRange> strays, TimeSpan now, bool isConfirmed = false)
    {
        var open = strays.FindAll(stray => Drops(map) ? !IsWithAllOwners(stray) : !IsWithAnOwner(stray));
        if (!isConfirmed && map == _map && open.SequenceEqual(_strays))
        {
            return;
        }

        _map = map;
        _strays = open;
        var owned = map.Ownership.Owned.ToLookup(range => range.Id);
        var comparisons =
            RangeTargets.Of(map).Select(each => new RepairTarget(each, [.. owned[each.Pair.Set]], IsHandoff: false));
        var handoffs =
            from stray in open
            from owner in map.OwnersOf(stray.Range)
            where stray.Root is { } root && owner.IsAlive && !_handoffs.IsWith(owner.Id, stray.Range, root)
            let pair = new SyncPair(stray.Range.Id | HandoffBit, owner.Id)
            select new RepairTarget(new(pair, IsServing: false), [stray.Range], IsHandoff: true);
        Round.Follow(map.Ownership, [.. comparisons, .. handoffs], now);
        Round.Refill.LacksSource = map.Ownership.Owned.Any(
            range => !range.IsServedBy(map.Self) && !map.OwnersOf(range).Any(owner => owner.IsAlive));
    }
}
