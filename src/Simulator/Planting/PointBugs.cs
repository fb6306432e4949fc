using Trefoil.Storage;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator.Planting;

/// <summary>Mistakes with points of time series.</summary>
internal static class PointBugs
{
    /// <summary>An owner says that it has points, and has not asked its disk.</summary>
    internal sealed class PointsNotSynced : Sabotage
    {
        public override IDisk PointDisk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsFiles = false };
    }

    /// <summary>What is kept for an owner that is away counts as that owner's copy, where copies of owners are asked for.</summary>
    internal sealed class HintsAreCopies : Sabotage
    {
        public override bool CountsPointHints => true;
    }

    /// <summary>What was kept for a node is dropped once it was sent, whatever came back.</summary>
    internal sealed class HintsDropped : Sabotage
    {
        public override bool HasPoints(SimulatedNode node, bool isDelivered) => true;
    }

    /// <summary>Points count from when they came to a node, not from when the cluster took them.</summary>
    internal sealed class VersionOfTheReceiver : Sabotage
    {
        public override ulong PointVersion(SimulatedNode node, ulong version) => node.Points.Clock.Read().Packed;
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
