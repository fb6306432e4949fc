using System.Globalization;
using Trefoil.Admin.Snapshots;
using Trefoil.Sharding;

namespace Trefoil.Admin.Checks;

/// <summary>Findings about acknowledged but unsynced key writes after a power failure. Pure.</summary>
internal static class DurabilityChecks
{
    public static IEnumerable<Finding> Of(ClusterView view) => Losses(view).Concat(WaitingElections(view));

    /// <summary>Whether the member may have lost acknowledged writes and its shard is electing a primary.</summary>
    public static bool AwaitsWitnesses(MemberView member) =>
        member.Report?.Info.GetValueOrDefault("replication_incomplete") == "electing";

    private static IEnumerable<Finding> Losses(ClusterView view) => view.Reports
        .Select(report => report.Info.GetValueOrDefault(PossibleLoss.Key))
        .Select(text => uint.TryParse(text, CultureInfo.InvariantCulture, out var seconds) ? seconds : 0)
        .Where(seconds => seconds > 0).OrderDescending().Take(1)
        .Select(seconds => new Finding(
            FindingKind.WritesMayBeLost,
            string.Create(
                CultureInfo.InvariantCulture,
                $"Acknowledged writes of keys may be lost: before {DateTimeOffset.FromUnixTimeSeconds(seconds):u}, too many "
                + $"copies of a shard lost unsynced data at once."),
            "Compare the newest writes with their source. CONFIG SET replication-ack durable prevents this."));

    private static IEnumerable<Finding> WaitingElections(ClusterView view)
    {
        var shards = view.Members.Where(AwaitsWitnesses)
            .GroupBy(member => member.IsPrimary ? member.Id : member.PrimaryId, StringComparer.Ordinal);
        foreach (var shard in shards)
        {
            var set = shard.First().Report!.ReplicaSet;
            if (set.Where(id => view.Find(id)?.Report is null).Select(view.NameOf).ToList() is [_, ..] absent)
            {
                var longest = view.Members.Where(member => set.Contains(member.Id) && member.Report is not null)
                    .DefaultIfEmpty(shard.First()).MaxBy(member => member.Report!.Offset)!.Address;
                yield return new Finding(
                    FindingKind.ElectionWaits,
                    $"A shard of keys has no primary until {string.Join(" or ", absent)} returns, because "
                    + $"{string.Join(" and ", shard.Select(member => member.Address))} may have lost acknowledged writes.",
                    $"If it is gone for good, `trefoil cluster failover {longest} --force` accepts the loss.");
            }
        }
    }
}
