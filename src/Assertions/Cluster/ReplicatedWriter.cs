using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Cluster;

/// <summary>The outcome of a replicated write.</summary>
/// <param name="Result">The local store's result. Nothing was sent to peers unless it accepted the write.</param>
/// <param name="At">The write's newest acceptance time.</param>
/// <param name="IsEnough">False if it is stored on fewer nodes than requested; it will reach the others later.</param>
public sealed record WriteOutcome(PostResult Result, HybridTime At, bool IsEnough);

/// <summary>Writes to this node's ranges, on the local disk and the other owners in parallel, until enough copies
/// exist.</summary>
/// <remarks><paramref name="send"/> sends records to a member, as hints if it names another member, and yields true
/// once they are durable there. <paramref name="time"/> is used for deadlines.</remarks>
public sealed class ReplicatedWriter(AssertionService service, Func<ClusterPeer, NodeId, IReadOnlyList<Record>, Task<bool>> send, TimeProvider time)
{
    /// <summary>Called for each owner that is not sent a write because it is dead.</summary>
    internal Action<NodeId>? Skipped { get; init; }

    /// <summary>Whether the copies that a level requires can be made now. If not, nothing should be stored.</summary>
    public static bool CanReach(ClusterMap map, AckLevel level, RangeWrite write)
    {
        ArgumentNullException.ThrowIfNull(map);
        ArgumentNullException.ThrowIfNull(write);
        if (map.MinCopies > 1 && !map.Peers.Any(peer => peer is { IsAlive: true, KeepsAssertions: true }))
        {
            return false;
        }

        if (write.Range is not { Owners.Count: > 0 } range)
        {
            return level != AckLevel.One;
        }

        return level == AckLevel.All
            ? range.Owners.All(owner => !owner.IsServing || owner.Node == map.Self || map.Find(owner.Node) is { IsAlive: true })
            : 1 + map.Peers.Count(peer => peer is { IsAlive: true, KeepsAssertions: true }) >= AckLevels.CopiesOf(level, Math.Max(1, range.Serving));
    }

    /// <summary>Stores and replicates until every range has its copies, no more are possible, or time is up.</summary>
    public async Task<WriteOutcome> WriteAsync(ClusterMap map, AckLevel level, IReadOnlyList<RangeWrite> writes, TimeSpan within, CancellationToken aborted)
    {
        ArgumentNullException.ThrowIfNull(map);
        ArgumentNullException.ThrowIfNull(writes);
        List<Record> records = [];
        var storing = service.WriteAsync((clock, made) =>
        {
            foreach (var write in writes)
            {
                write.Make(clock, made);
            }

            records = made;
        });
        if (storing.IsCompletedSuccessfully && storing.Result.Result is not PostResult.Stored)
        {
            return new WriteOutcome(storing.Result.Result, storing.Result.At, IsEnough: false);
        }

        var copying = new Copying(map, level, writes, records, send);
        var (result, at) = await storing;
        if (result is not PostResult.Stored)
        {
            return new WriteOutcome(result, at, IsEnough: false);
        }

        foreach (var write in writes)
        {
            write.Counted!.Add(map.Self);
        }

        foreach (var peer in map.Peers)
        {
            if (!peer.IsAlive && writes.Any(write => write.Range?.IsOwnedBy(peer.Id) == true))
            {
                Skipped?.Invoke(peer.Id);
            }
        }

        if (copying.IsEnough)
        {
            return new WriteOutcome(result, at, IsEnough: true);
        }

        using var deadline = new CancellationTokenSource(within, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, aborted);
        return new WriteOutcome(result, at, await copying.AwaitAsync(ended.Token));
    }

    /// <summary>The state of one write that is being replicated.</summary>
    private sealed class Copying
    {
        private readonly ClusterMap _map;
        private readonly IReadOnlyList<RangeWrite> _writes;
        private readonly List<Record> _records;
        private readonly Func<ClusterPeer, NodeId, IReadOnlyList<Record>, Task<bool>> _send;
        private readonly List<(Task<bool> Stored, NodeId Node, IReadOnlyList<RangeWrite> Writes)> _underWay = [];

        public Copying(
            ClusterMap map, AckLevel level, IReadOnlyList<RangeWrite> writes, List<Record> records, Func<ClusterPeer, NodeId, IReadOnlyList<Record>, Task<bool>> send)
        {
            (_map, _writes, _records, _send) = (map, writes, records, send);
            foreach (var write in writes)
            {
                write.Counted = CopyCount.For(map, level, write.Range);
            }

            // Peers considered dead are skipped. They catch up when they return.
            foreach (var peer in map.Peers.Where(peer => peer.IsAlive))
            {
                Send(peer, NodeId.None, [.. writes.Where(write => write.Range?.IsOwnedBy(peer.Id) == true || (write.IsForAll && peer.KeepsAssertions))]);
            }
        }

        public bool IsEnough => _writes.All(write => write.IsEnough);

        /// <summary>True once every range has its copies; false once that has become impossible.</summary>
        public async Task<bool> AwaitAsync(CancellationToken ended)
        {
            while (true)
            {
                AskHolders();
                if (IsEnough || _underWay.Count == 0)
                {
                    return IsEnough;
                }

                try
                {
                    await Task.WhenAny(_underWay.Select(each => each.Stored)).WaitAsync(ended);
                }
                catch (OperationCanceledException)
                {
                    return false;
                }

                var at = _underWay.FindIndex(each => each.Stored.IsCompleted);
                var (stored, node, writes) = _underWay[at];
                _underWay.RemoveAt(at);
                var isStored = await stored;
                foreach (var write in writes)
                {
                    write.Counted!.Answered(node, isStored);
                }
            }
        }

        /// <summary>Hinted handoff: if too few owners are reachable, other members hold copies for them.</summary>
        private void AskHolders()
        {
            foreach (var peer in _map.Peers)
            {
                var open = _writes.Where(write => write.Counted!.NeedsHintOn(peer));
                foreach (var group in open.GroupBy(write => write.Counted!.HintTarget(write.Range)).ToList())
                {
                    Send(peer, group.Key, [.. group]);
                }
            }
        }

        private void Send(ClusterPeer peer, NodeId keptFor, IReadOnlyList<RangeWrite> writes)
        {
            if (writes.Count == 0)
            {
                return;
            }

            foreach (var write in writes)
            {
                write.Counted!.Sent(peer.Id);
            }

            IReadOnlyList<Record> records = writes.Count == _writes.Count ? _records : [.. writes.SelectMany(write => _records.GetRange(write.First, write.Count))];
            _underWay.Add((_send(peer, keptFor, records), peer.Id, writes));
        }
    }
}
