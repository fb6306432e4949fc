using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Export;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Node.Context;
using Trefoil.Primitives;

namespace Trefoil.Node.Backup;

/// <summary>Merges restored records into this node's ranges, and replicates them like any write.</summary>
/// <remarks>It waits for every owner unless one is dead, so that all nodes give the same results after a restore.
/// <paramref name="observe"/> advances the node's hybrid clock past a time. <paramref name="awaitsAll"/> is false
/// while a quorum is enough: a standby must not fall behind because one of its nodes is slow.</remarks>
internal sealed class ClaimRestore(
    AssertionService service, AssertionCluster cluster, Action<HybridTime> observe, Func<bool> awaitsAll)
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    public void AddTo(BackupCalls calls) => calls.Writes[ClaimMessages.Merge] = MergeAsync;

    private static BackupRefusal TooFewCopies() =>
        new(ProblemCodes.CopiesMissing, "too few nodes stored the records; start the nodes that are down");

    private async Task<ReadOnlyMemory<byte>> MergeAsync(ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        // Records point into the request, and may wait for a peer longer than the request lives.
        var entries = ClaimMessages.ReadEntries(request.ToArray()) ?? throw BackupRefusal.Malformed(
            $"the body is not a list of at most {ClaimMessages.MaxEntries} records of assertions");
        var map = cluster.Map;
        if ((cluster.Host.NotJoined ?? cluster.ClockProblem) is { } problem)
        {
            throw BackupRefusal.Busy(problem);
        }

        if (map.Ranges.ShardCount == 0 && map.Peers.Any(peer => peer.KeepsAssertions))
        {
            throw BackupRefusal.Busy("assertion ranges are not assigned yet");
        }

        var ranges = entries.ToLookup(
            entry => entry.Subject.IsEmpty ? null : map.RangeOf(entry.Subject.Span), entry => entry.Record);
        if (ranges.FirstOrDefault(range => range.Key?.IsOwnedBy(map.Self) == false) is { Key: { } foreign })
        {
            throw BackupRefusal.NotOwner($"this node does not own range {foreign.Id}");
        }

        observe(Check(entries));
        List<RangeWrite> writes =
        [
            .. ranges.Where(range => range.Key is not null)
                .Select(range => new RangeWrite(range.Key, (_, records) => records.AddRange(range))),
        ];
        await Task.WhenAll(WriteAsync(map, writes, cancellation), BroadcastAsync(map, [.. ranges[null]], cancellation));
        return ClaimMessages.Begin().WrittenMemory;
    }

    /// <summary>Validates records as it would a peer's, and returns their latest time.</summary>
    private HybridTime Check(List<ClaimEntry> entries)
    {
        var (nowMs, latest) = (service.NowMs, default(HybridTime));
        foreach (var (record, _, _) in entries)
        {
            if (service.CheckReceived(record) is { } invalid)
            {
                throw BackupRefusal.Malformed($"{record.Key.Kind} of {record.Id}: {invalid.Reason}");
            }

            latest = TimeRules.TimeOf(record) is { } at && at > latest ? at : latest;
        }

        return TimeRules.Check(latest, nowMs) is null ? latest : throw BackupRefusal.Malformed(
            $"a record was accepted {(latest.PhysicalMs - nowMs) / 1000} s ahead of this node's clock; set the clock");
    }

    private async Task WriteAsync(ClusterMap map, List<RangeWrite> writes, CancellationToken cancellation)
    {
        if (writes.Count == 0)
        {
            return;
        }

        var level = awaitsAll() && CanReach(AckLevel.All) ? AckLevel.All : AckLevel.Quorum;
        if (writes.Exists(write => cluster.RoomProblem(map, level, write.Range) is not null))
        {
            throw BackupRefusal.DiskFull();
        }

        if (!CanReach(level) || !(await cluster.Writer.WriteAsync(map, level, writes, Timeout, cancellation)).IsEnough)
        {
            throw TooFewCopies();
        }

        bool CanReach(AckLevel wanted) => writes.All(write => ReplicatedWriter.CanReach(map, wanted, write));
    }

    /// <summary>Records that are in no range go to every live member, as redactions do.</summary>
    private async Task BroadcastAsync(ClusterMap map, List<Record> records, CancellationToken cancellation)
    {
        if (records.Count == 0)
        {
            return;
        }

        var peers = map.Peers.Where(peer => peer is { IsAlive: true, KeepsAssertions: true }).ToList();
        var copies = Task.WhenAll(peers.Select(peer => cluster.Records.StoreAsync(peer.Rpc, records, Timeout, cancellation)));
        if (await service.Pump.PostAsync(records) is not PostResult.Stored
            || !(await copies).All(outcome => outcome.IsCopy) || 1 + peers.Count < map.MinCopies)
        {
            throw TooFewCopies();
        }
    }
}
