using Google.Protobuf;
using Trefoil.Consensus.Membership;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding.Ranges;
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
    private readonly Ownership _sentBy;
    private readonly WriteFence _fence;

    private CoordinatedWrite(
        SimulatedNode node, Simulation world, OwnerGroups groups, BatchPart part, PointWrite message, Consistency? level)
    {
        var map = groups.Router;
        (_sentBy, _fence) = (map.Ownership, groups.FenceOf(part.Owners));
        (_node, _world, _part, _message, _began) = (node, world, part, message, node.Clock.Now);
        _written = world.Points.Oracle.Written(
            PointValues.Of(part.Batch, message.Version, map.Placement), map, part.Owners, level);
        _write = WriteCoordinator.QuorumOf(map, part.Owners, level, IsUp, Within);

        bool IsUp(NodeId id) =>
            !node.Swim.Members.Any(member => member.Id == id && member.State != MemberState.Alive);
    }

    /// <summary>Sends a client's points to their owners, as <c>WriteCoordinator</c> does.</summary>
    /// <remarks>Points that are sent again, to new owners, keep their <paramref name="version"/>.</remarks>
    public static void Begin(
        SimulatedNode node, Simulation world, PointBatch batch, Consistency? level, ulong? version = null)
    {
        var groups = new OwnerGroups(node.Points.Map);
        var policy = node.Points.Store.Find(SimulatedPoints.Database, "", out _)!.Settings.Name;
        var parts = new BatchSplitter(groups).Split(batch);
        if (!world.Points.Map.TakesWrites(node) || parts.Any(part => part.Owners.Closed is not null))
        {
            return;
        }

        version ??= node.Points.Clock.Read().Packed;
        foreach (var part in parts)
        {
            var message = PointMessages.Write(SimulatedPoints.Database, policy, version.Value, part.Batch);
            var tag = node.Points.Barriers.Round.NewTag(groups.Router.Ownership, [.. part.Owners.Owners, .. part.Owners.Joining]);
            var write = new CoordinatedWrite(node, world, groups, part, PointMessages.Tagged(message, tag), level);
            Array.ForEach(write._write.AskAll(), write.Send);
            node.Points.After(Within, write.Expire);
        }
    }

    private void Expire()
    {
        _write.Tick(_write.Deadline);
        Report(_write.TakeResult());
    }

    private void Send(NodeId to)
    {
        if (to == _node.Points.Map.Self)
        {
            _node.Points.Merge(_message, _part.Batch, outcome => Answered(to, PointMessages.Read(outcome)));
            return;
        }

        var bytes = new StorePointsRequest { Placement = PlacementCodec.Describe(_node.Points.Map.Placement), Writes = { _message } }.ToByteArray();
        _node.Points.Ask<StorePointsResponse>(_node.Points.Map.Find(to), bytes.Length, Take, answer =>
        {
            _node.Points.Hints.Heard(to, answer is not null);
            Answered(to, answer is null ? new ReplicationError.Network("there was no answer in time") : PointMessages.Read(answer.Outcomes[0]));
        });

        void Take(SimulatedPoints peer, Action<StorePointsResponse> reply) =>
            peer.Take(StorePointsRequest.Parser.ParseFrom(bytes), reply);
    }

    private void Answered(NodeId by, PointAnswer answer)
    {
        _fence.Acknowledged(answer.MapVersion);
        var wantsHint = _write.Answered(by, answer.Error, _node.Clock.Now - _began);
        var result = _write.TakeResult();
        if (wantsHint)
        {
            _node.Points.Hints.Keep(by, _message, isKept => Kept(by, isKept));
        }

        Report(result);
    }

    private void Kept(NodeId target, bool isKept)
    {
        _world.Points.Oracle.Hinted(_node, _written, target, isKept);
        _write.Kept(target, isKept);
        Report(_write.TakeResult());
        if (isKept && _world.Sabotage.CountsPointHints)
        {
            Answered(target, default);
        }
    }

    private void Report(ReplicationResult? result)
    {
        if (result is null)
        {
            return;
        }

        _world.Points.Oracle.Decided(_node, _written, result);
        if (result.IsQuorumReached && _written.Level >= Consistency.Quorum)
        {
            _node.Points.Barriers.Check(_fence, Within, Acknowledge);
        }
    }

    private void Acknowledge(FenceVerdict verdict)
    {
        if (verdict == FenceVerdict.OwnersChanged)
        {
            var copy = new PointBatch();
            copy.TryLoad(_part.Batch.Bytes);
            Begin(_node, _world, copy, _written.Level, _message.Version);
        }

        foreach (var each in verdict == FenceVerdict.Holds ? _written.Values : [])
        {
            _world.Reads.Acknowledged(RangeKind.TimeSeries, _sentBy, new(
                $"write {each.Value.Number}", range =>
                    range.Shard == each.Cell.Shard, node => _world.Points.Oracle.Keeps(node, each)));
        }
    }
}
