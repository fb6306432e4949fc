using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Records;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Simulator.Nodes;

/// <summary>A client's write on its way, as <see cref="ReplicatedWriter"/> takes it: to this owner's disk and the other living owners; where those are too few, to members that keep it for one.</summary>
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

    /// <summary>Begins, if this node keeps the subject and the level can be reached; the client hears of it once there are enough copies, one of them here.</summary>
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

    /// <summary>Once it is on this disk: any other member keeps a copy for an owner that has none and is not about to get one.</summary>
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
