using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage;

namespace Trefoil.Simulator.Planting;

/// <summary>Mistakes with assertions and their ranges.</summary>
internal static class RangeBugs
{
    /// <summary>An owner says that it keeps a claim, and has not asked its disk.</summary>
    internal sealed class ClaimsNotSynced : Sabotage
    {
        public override IDisk ClaimDisk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsFiles = false };
    }

    /// <summary>A member says that it keeps a write for another one, and has not asked its disk.</summary>
    internal sealed class HintsNotSynced : Sabotage
    {
        public override IDisk HintDisk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsFiles = false };
    }

    /// <summary>What was kept for a member is thrown away once it was sent, whatever came back.</summary>
    internal sealed class HintsThrownAway : Sabotage
    {
        public override bool Delivered(SimulatedNode node, bool isDelivered) => true;
    }

    /// <summary>Who hears of a split puts the border one key too far.</summary>
    internal sealed class SplitOffByOne : Sabotage
    {
        public override ControlInput? Told(SimulatedNode node, ControlInput input) =>
            input is ControlInput.Peer { Message: ControlMessage.Deltas { Entries.Count: > 0 } deltas } peer
                ? peer with { Message = deltas with { Entries = [.. deltas.Entries.Select(Moved)] } }
                : input;

        private static Delta Moved(Delta delta) =>
            delta.Command.Length > 0 && TopologyCommandCodec.TryDecode(delta.Command, out var command) && command is TopologyCommand.SplitRange split
                ? delta with { Command = TopologyCommandCodec.Encode(split with { Key = (byte[])[.. split.Key.Span, 0] }) }
                : delta;
    }
}
