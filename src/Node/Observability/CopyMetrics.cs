using Trefoil.Http;
using Trefoil.Node.Context;
using Trefoil.Node.Overview;
using Trefoil.Sharding.Copies;

namespace Trefoil.Node.Observability;

/// <summary>The progress of the copies that this node lacks, by data model.</summary>
internal static class CopyMetrics
{
    private static readonly string[] Models = ["keys", "assertions", "timeseries"];

    public static void Register(MetricRegistry metrics, NodeContext node)
    {
        Add("trefoil_copies_missing", "Copies that this node should hold and is regaining.", copies => copies.Count());
        Add(
            "trefoil_copies_stuck", "Missing copies that make no progress; `trefoil cluster check` says why.",
            copies => copies.Count(copy => copy.Obstacle is not null));
        Add(
            "trefoil_copy_done_bytes", "Bytes of the missing copies that have arrived.",
            copies => copies.Sum(copy => copy.DoneBytes));
        Add(
            "trefoil_copy_size_bytes", "Estimated bytes of the missing copies; 0 if unknown.",
            copies => copies.Sum(copy => copy.TotalBytes));
        Add(
            "trefoil_copy_bytes_per_second", "The rate at which the missing copies arrive.",
            copies => copies.Sum(copy => copy.BytesPerSecond));
        Add(
            "trefoil_copy_remaining_seconds", "Estimated time until the missing copies have arrived; 0 if unknown.",
            copies => copies.Max(copy => copy.Remaining)?.TotalSeconds ?? 0);
        metrics.Gauge(
            "trefoil_owner_lag_seconds", "For how long this node may have been missing acknowledged claims or points.",
            ["model"], () =>
                node.Probes.Leaderless.Select(model => new Reading(model.OwnLag().TotalSeconds, model.Name)));

        void Add(string name, string help, Func<IEnumerable<CopyProgress>, double> read) => metrics.Gauge(
            name, help, ["model"], () =>
            {
                var copies = node.Status.Copies.ToLookup(Transfers.NameOf);
                return Models.Select(model => new Reading(read(copies[model]), model));
            });
    }
}
