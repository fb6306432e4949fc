using Google.Protobuf;
using Trefoil.Membership;
using Trefoil.Primitives;
using Trefoil.Replication.Quorums;
using Trefoil.Simulator.Clients;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Nodes;

/// <summary>One part of a client write in flight to the owners of its shards. Drives a <see cref="QuorumWrite"/>, as
/// <c>PartWrite</c> does with threads.</summary>
internal sealed class CoordinatedWrite
{
    /// <summary>After this timeout the client gets the result so far.</summary>
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(5);

    private readonly SimulatedNode _node;
    private readonly Simulation _world;
    private readonly BatchPart _part;
    private readonly PointWrite _message;
    private readonly QuorumWrite _write;
    private readonly WrittenPoints _written;
    private readonly TimeSpan _began;

    private CoordinatedWrite(
        SimulatedNode node, Simulation world, BatchPart part, PointWrite message, Consistency? level)
    {
        var map = node.Points.Map;
        (_node, _world, _part, _message, _began) = (node, world, part, message, node.Clock.Now);
        _written = world.Points.Oracle.Written(
            PointValues.Of(part.Batch, message.Version, map.Placement), map, part.Owners, level);
        _write = WriteCoordinator.QuorumOf(map, part.Owners, level, IsUp, Within);

        bool IsUp(NodeId id) =>
            !node.Swim.Members.Any(member => member.Id == id && member.State != MemberState.Alive);
    }

    /// <summary>Sends a client's points to their owners, as <c>WriteCoordinator</c> does.</summary>
    public static void Begin(SimulatedNode node, Simulation world, PointBatch batch, Consistency? level)
    {
        var map = node.Points.Map;
        var policy = node.Points.Store.Find(SimulatedPoints.Database, "", out _)!.Settings.Name;
        var parts = new BatchSplitter(new OwnerGroups(map)).Split(batch);
        if (!world.Points.Map.TakesWrites(node) || parts.Any(part => part.Owners.Closed is not null))
        {
            return;
        }

        var version = node.Points.Clock.Read().Packed;
        foreach (var part in parts)
        {
            var message = PointMessages.Write(SimulatedPoints.Database, policy, version, part.Batch);
            var write = new CoordinatedWrite(node, world, part, message, level);
            write.Step(write._write.Begin);
            node.Points.After(Within, () => write.Step(effects => write._write.Tick(write._write.Deadline, effects)));
        }
    }

    private void Step(Action<List<WriteEffect>> step)
    {
        var effects = new List<WriteEffect>();
        step(effects);
        foreach (var effect in effects)
        {
            switch (effect)
            {
                case WriteEffect.Send(var to) when to == _node.Points.Map.Self:
                    _node.Points.Merge(_message, _part.Batch, outcome => Answered(to, PointMessages.Read(outcome).Error));
                    break;
                case WriteEffect.Send(var to):
                    Send(to);
                    break;
                case WriteEffect.Keep(var target):
                    _node.Points.Hints.Keep(target, _message, isKept =>
                    {
                        _world.Points.Oracle.Hinted(_node, _written, target, isKept);
                        Step(then => _write.Kept(target, isKept, then));
                        if (isKept && _world.Sabotage.CountsPointHints)
                        {
                            Answered(target, null);
                        }
                    });
                    break;
                case WriteEffect.Decide(var result):
                    _world.Points.Oracle.Decided(_node, _written, result);
                    break;
            }
        }
    }

    private void Send(NodeId to)
    {
        var bytes = new StorePointsRequest { Placement = PlacementCodec.Describe(_node.Points.Map.Placement), Writes = { _message } }.ToByteArray();
        _node.Points.Ask<StorePointsResponse>(_node.Points.Map.Find(to), bytes.Length, Take, answer =>
        {
            _node.Points.Hints.Heard(to, answer is not null);
            Answered(to, answer is null ? new ReplicationError.Network("there was no answer in time") : PointMessages.Read(answer.Outcomes[0]).Error);
        });

        void Take(SimulatedPoints peer, Action<StorePointsResponse> reply) =>
            peer.Take(StorePointsRequest.Parser.ParseFrom(bytes), reply);
    }

    private void Answered(NodeId by, ReplicationError? error) =>
        Step(effects => _write.Answered(_node.Clock.Now - _began, by, error, effects));
}
