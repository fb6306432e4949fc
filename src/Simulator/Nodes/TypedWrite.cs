using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Quorums;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Ordering;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Simulator.Nodes;

/// <summary>Writes one point at quorum while the schema changes, in the steps of <c>WriteCoordinator</c>.</summary>
internal sealed class TypedWrite(SimulatedNode node, SchemaOracle oracle, TypedPoint point, bool isRepeated = false)
{
    private static readonly TimeSpan Within = TimeSpan.FromSeconds(5);

    private SchemaFence? _schemaFence;
    private ulong _schemaIndex;
    private bool _isRefused;

    private SimulatedPoints Points => node.Points;

    /// <param name="registeredIn">The policy for which its field has been agreed.</param>
    /// <param name="hasConfirmed">It has passed a barrier for the schema.</param>
    public void Begin(string? registeredIn = null, bool hasConfirmed = false)
    {
        if (Points.Store.Find(point.Database, "", out _) is not { } target)
        {
            return;
        }

        var (policy, types) = (target.Settings.Name, new NewFields(target));
        _schemaFence = (policy == registeredIn ? _schemaFence : null) ?? new(Points.Store, target, "");
        if (types.Find(point.ToBatch()) is [_, ..] fields && policy != registeredIn)
        {
            Points.Schema!.Change(new StoreChange.KeepFields(point.Database, policy, fields), result =>
            {
                if (result is ChangeResult.Done)
                {
                    Begin(registeredIn: policy, hasConfirmed);
                }
            });
        }
        else if (types.Conflicts.Count == 0)
        {
            Send(policy);
        }
        else if (!hasConfirmed)
        {
            Points.Barriers.PassSchema(_ => Points.After(TimeSpan.Zero, () => Begin(registeredIn, hasConfirmed: true)));
        }
        else if (!isRepeated)
        {
            oracle.Refused(node, point);
        }
    }

    private void Send(string policy)
    {
        var (map, began) = (Points.Map, node.Clock.Now);
        var groups = new OwnerGroups(map);
        if (new BatchSplitter(groups).Split(point.ToBatch()) is not [{ Owners.Closed: null } part])
        {
            return;
        }

        var tag = Points.Barriers.Round.NewTag(map.Ownership, [.. part.Owners.Owners, .. part.Owners.Joining]);
        var message = PointMessages.Write(point.Database, policy, Points.Clock.Read().Packed, part.Batch);
        var request = new StorePointsRequest { SchemaIndex = Points.Store.VisibleSchemaIndex };
        request.Writes.Add(PointMessages.Tagged(message, tag));
        var fence = groups.FenceOf(part.Owners);
        var write = WriteCoordinator.QuorumOf(map, part.Owners, Consistency.Quorum, static _ => true, Within);
        Array.ForEach(write.AskAll(), Ask);

        void Ask(NodeId to)
        {
            if (to == map.Self)
            {
                Points.Take(request, response => Answered(to, response));
                return;
            }

            Points.Ask<StorePointsResponse>(
                map.Find(to), bytes: 0, (peer, reply) => peer.Take(request, reply), response => Answered(to, response));
        }

        void Answered(NodeId by, StorePointsResponse? response)
        {
            var answer =
                response is null ? new ReplicationError.Network("no answer") : PointMessages.Read(response.Outcomes[0]);
            fence.Acknowledged(answer.MapVersion);
            _schemaIndex = Math.Max(_schemaIndex, answer.SchemaIndex);
            _isRefused |= answer.Stored is { Refused: > 0 };
            if (write.Answered(by, answer.Error, node.Clock.Now - began))
            {
                Points.Hints.Keep(by, message, isKept => write.Kept(by, isKept)); // At quorum a hint decides nothing.
            }

            if (write.TakeResult() is { IsQuorumReached: true })
            {
                Points.ReachSchema(_schemaIndex, isReached => End(isReached, fence, message.Version));
            }
        }
    }

    private void End(bool hasSchema, WriteFence fence, ulong version)
    {
        if (!hasSchema || fence.Check(Points.Map.Ownership) != FenceVerdict.Holds)
        {
            return;
        }

        if (!isRepeated && _schemaFence!.IsOutdated(version, Points.Schema!.View.FencesOldDefaults))
        {
            node.World.Counts.Add(SimulationCounts.Progress.SchemaRepeats);
            new TypedWrite(node, oracle, point, isRepeated: true).Begin();
        }
        else if (!_isRefused)
        {
            oracle.Acknowledged(node, point);
        }
        else if (!isRepeated)
        {
            oracle.Refused(node, point);
        }
    }
}
