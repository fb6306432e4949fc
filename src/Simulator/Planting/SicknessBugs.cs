using Trefoil.Replication;
using Trefoil.Simulator.Nodes;

namespace Trefoil.Simulator.Planting;

/// <summary>Bugs that show only when a machine comes back wrong.</summary>
internal static class SicknessBugs
{
    internal sealed class OwnClockTrusted : Sabotage
    {
        public override bool DoubtsClocks => false;
    }

    internal sealed class CommitsForgotten : Sabotage
    {
        public override IReplicatedLog Log(SimulatedNode node, IReplicatedLog log) => new UnmarkedLog(log);

        private sealed class UnmarkedLog(IReplicatedLog log) : PassingLog(log)
        {
            public override CommitMark CommitMark => default;
        }
    }
}
