using Trefoil.ControlPlane;
using Trefoil.Sharding;
using Trefoil.Simulator.Nodes;
using Trefoil.Storage.Files;

namespace Trefoil.Simulator.Planting;

/// <summary>Bugs in assertions and their ranges.</summary>
internal static class RangeBugs
{
    /// <summary>An owner acknowledges a claim without syncing it.</summary>
    internal sealed class ClaimsNotSynced : Sabotage
    {
        public override IDisk ClaimDisk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsFiles = false };
    }

    /// <summary>A member acknowledges a hint without syncing it.</summary>
    internal sealed class HintsNotSynced : Sabotage
    {
        public override IDisk HintDisk(SimulatedNode node, IDisk disk) => new CarelessDisk(disk) { SyncsFiles = false };
    }

    /// <summary>Hints are deleted once sent, regardless of the reply.</summary>
    internal sealed class HintsThrownAway : Sabotage
    {
        public override bool Delivered(SimulatedNode node, bool isDelivered) => true;
    }

    /// <summary>A node that receives a split puts the boundary one key too far.</summary>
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
