using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Planting;

/// <summary>Bugs in how the time-series schema is decided and remembered.</summary>
internal static class SchemaBugs
{
    /// <summary>A node without a majority applies a change to its own store, from where it spreads.</summary>
    internal sealed class AppliesRefused : Sabotage
    {
        public override void RefusedChange(SimulatedNode node, StoreChange change) =>
            node.Points.Store.Stage(change, node.Points.Clock.Read());
    }

    /// <summary>A coordinator plans a read with whatever schema it has.</summary>
    internal sealed class PlansUnconfirmed : Sabotage
    {
        public override bool ConfirmsSchema => false;
    }

    /// <summary>A node forgets overdue deletions without asking the members.</summary>
    internal sealed class ForgetsEarly : Sabotage
    {
        public override SchemaPosition StoredPosition(SimulatedNode node, SchemaPosition position)
        {
            var horizon = Math.Max(position.Horizon, node.Points.Store.Agreed!.LastOverdue(0, SimulatedSchema.KeptDrops));
            return position with { Confirmed = Math.Max(position.Confirmed, horizon), Horizon = horizon };
        }
    }
}
