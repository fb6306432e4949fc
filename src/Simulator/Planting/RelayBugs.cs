using Trefoil.KeyValue.Relay;
using Trefoil.Simulator.Nodes;
using Trefoil.Wire.Resp;

namespace Trefoil.Simulator.Planting;

/// <summary>Relay bugs.</summary>
internal static class RelayBugs
{
    /// <summary>A relay takes a link that just ends for one that was handed back, and resends what may have run.</summary>
    internal sealed class ResendsUnknown : Sabotage
    {
        public override Func<byte[], byte[]> Relayed(SimulatedNode node, byte[] preamble)
        {
            if (Preamble.Parse(preamble)?.Keep is not { Token: var token })
            {
                return base.Relayed(node, preamble);
            }

            var checkpoints = new CheckpointReader(token);
            return bytes =>
            {
                checkpoints.Take(bytes);
                if (bytes.Length > 0 || checkpoints.Last is not { Kind: CheckpointKind.Movable, Answered: > 0 } last)
                {
                    return bytes;
                }

                using var forged = new RespWriter();
                (last with { Kind = CheckpointKind.Final, ScriptBytes = -1 }).Write(forged, token);
                return forged.Written.ToArray();
            };
        }
    }
}
