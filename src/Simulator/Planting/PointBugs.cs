using Trefoil.Primitives;
using Trefoil.Replication.Hints;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator.Planting;

/// <summary>Time-series replication bugs.</summary>
internal static class PointBugs
{
    /// <summary>An owner acknowledges points without syncing them.</summary>
    internal sealed class PointsNotSynced : Sabotage
    {
        public override IDisk PointDisk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsFiles = false };
    }

    /// <summary>A hint counts as an unreachable owner's copy at levels that require owners' copies.</summary>
    internal sealed class HintsAreCopies : Sabotage
    {
        public override bool CountsPointHints => true;
    }

    /// <summary>Hints are deleted once sent, regardless of the reply.</summary>
    internal sealed class HintsDropped : Sabotage
    {
        public override bool HasPoints(SimulatedNode node, bool isDelivered) => true;
    }

    /// <summary>Points get their version from the receiving node, not from when the cluster accepted them.</summary>
    internal sealed class VersionOfTheReceiver : Sabotage
    {
        public override ulong PointVersion(SimulatedNode node, ulong version) => node.Points.Clock.Read().Packed;
    }

    /// <summary>A former owner drops a shard without waiting until the owners have its points.</summary>
    internal sealed class DroppedEarly : Sabotage
    {
        public override IEnumerable<ShardOutcome> Concludes(SimulatedNode node, IEnumerable<ShardOutcome> outcomes)
        {
            var (map, store) = (node.Points.Map, node.Points.Store);
            return outcomes.Concat(
                from shard in store.Shards()
                where !map.Holds(shard) && !map.Shards[shard].Joining.Contains(map.Self)
                let windows = store.DigestWindows(shard, ulong.MaxValue).Values
                select new ShardOutcome.LetGo(shard, windows.Aggregate(0ul, (sum, window) => sum + window)));
        }
    }

    /// <summary>Hints for a removed node are deleted, and not sent to the current owners.</summary>
    internal sealed class OrphansDropped : Sabotage
    {
        public override IHintRoutes PointRoutes(IHintRoutes routes) => new NoOwners(routes);

        private sealed class NoOwners(IHintRoutes routes) : IHintRoutes
        {
            public bool IsMember(NodeId node) => routes.IsMember(node);

            public bool IsUp(NodeId node) => routes.IsUp(node);

            public bool IsReadable(ReadOnlyMemory<byte> hint) => routes.IsReadable(hint);

            public IReadOnlyList<HintParcel>? ToOwners(HintBatch batch) => routes.ToOwners(batch) is null ? null : [];
        }
    }

    /// <summary>The last window of a shard is never compared.</summary>
    internal sealed class WindowSkipped : Sabotage
    {
        public override ShardAnswer Compares(ShardRequest request, ShardAnswer answer) =>
            request is ShardRequest.GetDigests { Level: DigestLevel.Windows } && answer is ShardAnswer.Digests { IsAll: true, Parts.Count: > 1 } digests
                ? digests with { Parts = [.. digests.Parts.SkipLast(1)] }
                : answer;
    }
}
