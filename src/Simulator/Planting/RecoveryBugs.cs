using Trefoil.KeyValue.Engine.Effects;
using Trefoil.Replication;
using Trefoil.Simulator.Nodes;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Simulator.Planting;

/// <summary>Bugs in how a replica regains its copy, and in what a primary serves meanwhile.</summary>
internal static class RecoveryBugs
{
    /// <summary>A diverged replica also drops the last record that it shares with its primary.</summary>
    internal sealed class RewindsTooFar : Sabotage
    {
        public override ReplicaInput? Told(SimulatedNode node, ReplicaInput input) =>
            input is ReplicaInput.Peer { Message: ReplicaMessage.Rewind { Lsn: > 1 } rewind } peer
                ? peer with { Message = rewind with { Lsn = rewind.Lsn - 1 } }
                : input;
    }

    /// <summary>A rewind cuts the log, and the keys keep what the tail did to them.</summary>
    internal sealed class RewindsOnlyTheLog : KeyBugs.CopyBug
    {
        private readonly Dictionary<(int Node, uint Life), List<byte[]>> _tails = [];

        public override ReplicaInput? Told(SimulatedNode node, ReplicaInput input)
        {
            if (input is ReplicaInput.Peer { Message: ReplicaMessage.Rewind rewind })
            {
                var (tail, next) = (new List<byte[]>(), rewind.Lsn + 1);
                node.Keys.Storage.Log.Visit(ref next, int.MaxValue, (_, record) => tail.Add(record.ToArray()));
                _tails.TryAdd((node.Index, node.Life), tail);
            }
            else if (input is ReplicaInput.Installed && _tails.Remove((node.Index, node.Life), out var tail))
            {
                foreach (var record in tail)
                {
                    foreach (var part in new RecordParts(record))
                    {
                        Apply(node, part);
                    }
                }
            }

            return input;
        }
    }

    /// <summary>A new owner asks to serve a range of claims although its copy broke off.</summary>
    internal sealed class BrokenCopyCounts : Sabotage
    {
        public override bool HasClaims(SimulatedNode node, bool hasAll) => true;
    }

    /// <summary>A page of compressed points lacks its last batch, and counts as whole.</summary>
    internal sealed class PageCutShort : Sabotage
    {
        public override ShardAnswer Compares(ShardRequest request, ShardAnswer answer) =>
            answer is ShardAnswer.Groups groups ? groups with { Batches = [.. groups.Batches.SkipLast(1)] } : answer;
    }

    /// <summary>A replica takes all that its primary has written for acknowledged.</summary>
    internal sealed class AllIsAcknowledged : Sabotage
    {
        public override ReplicaInput? Told(SimulatedNode node, ReplicaInput input) =>
            input is ReplicaInput.Peer { Message: ReplicaMessage.Heartbeat heartbeat } peer
                ? peer with { Message = heartbeat with { AckedLsn = heartbeat.LastLsn } }
                : input;
    }
}
