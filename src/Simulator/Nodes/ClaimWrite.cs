using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Simulator.Nodes;

/// <summary>A client write in flight, routed like <see cref="ReplicatedWriter"/>: to the local disk and the other live
/// owners and, if those are too few, to other members as hints.</summary>
internal sealed class ClaimWrite
{
    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly ClusterMap _map;
    private readonly RangeDescriptor _range;
    private readonly Record _record;
    private readonly CopyCount _copies;
    private readonly List<SimulatedNode> _holders = [];
    private bool _isTold;

    private ClaimWrite(SimulatedNode node, Simulation world, ClusterMap map, AckLevel level, RangeDescriptor range, Record record)
    {
        (_node, _world, _map, _range, _record) = (node, world, map, range, record);
        _copies = CopyCount.For(map, level, range);
    }

    /// <summary>Starts the write if this node owns the subject and the level is reachable. It is acknowledged once
    /// enough copies exist, one of them local.</summary>
    public static void Begin(SimulatedNode node, Simulation world, AckLevel level, Record record, byte[] subject)
    {
        var map = node.Claims.Map;
        if (map.RangeOf(subject) is not { } range || !range.IsOwnedBy(map.Self) || !ReplicatedWriter.CanReach(map, level, new RangeWrite(range, (_, _) => { })))
        {
            return;
        }

        var write = new ClaimWrite(node, world, map, level, range, record);
        node.Claims.Hold([record], _ =>
        {
            write._copies.Add(map.Self);
            write.Count(node, subject);
            write.AskHolders(subject);
        });
        foreach (var peer in map.Peers.Where(peer => peer.IsAlive && range.IsOwnedBy(peer.Id)))
        {
            write.Send(peer, NodeId.None, subject);
        }
    }

    /// <summary>Once durable locally, sends other members hints for owners with no copy stored or in flight.</summary>
    private void AskHolders(byte[] subject)
    {
        foreach (var peer in _map.Peers.Where(peer => _holders.Contains(_node) && _copies.NeedsHintOn(peer)))
        {
            Send(peer, _copies.HintTarget(_range), subject);
        }
    }

    private void Send(ClusterPeer to, NodeId keptFor, byte[] subject)
    {
        _copies.Sent(to.Id);
        if (_world.NodeAt(to.Rpc.Host) is not { } peer)
        {
            _copies.Answered(to.Id, isStored: false);
            return;
        }

        var request = new SyncRequest.StoreRecords(new SetName(_range.Id, _range.Generation), [RecordCodec.Encode(_record)]);
        _node.Claims.Ask(peer, request, answer =>
        {
            var isStored = answer is SyncAnswer.Stored { Errors.Count: 0 };
            _copies.Answered(to.Id, isStored);
            if (isStored)
            {
                Count(peer, subject);
            }

            AskHolders(subject);
        }, keptFor);
    }

    private void Count(SimulatedNode holder, byte[] subject)
    {
        _holders.Add(holder);
        if (!_isTold && _copies.IsEnough && _holders.Contains(_node))
        {
            _isTold = true;
            _world.Claims.Acknowledged(_record, subject, _holders);
        }
    }
}
