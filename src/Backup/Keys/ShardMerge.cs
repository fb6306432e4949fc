using Trefoil.KeyValue.Engine.Backup;
using Trefoil.Primitives;

namespace Trefoil.Backup.Keys;

/// <summary>Merges the archived logs of a sharded source into one, segment by segment.</summary>
/// <remarks>Each segment takes all shards to the time through which it is complete. The merged log depends only on the
/// backup and the segments, so every follower numbers its records alike. A release that merges differently needs a new
/// <see cref="MergedLog.Shard"/>.</remarks>
internal sealed class ShardMerge
{
    private readonly SortedDictionary<NodeId, FollowedShard> _shards = [];

    /// <summary>After a checkpoint: its segment, and how many entries each shard had queued.</summary>
    private (long Segment, Dictionary<NodeId, int> Counts)? _requeue;

    public ShardMerge(ulong lsn, long nextSegment)
    {
        (Log, NextSegment) = (new(lsn), nextSegment);
        Slots = new(Log);
    }

    public MergedLog Log { get; }

    public MergedSlots Slots { get; }

    public MergedLibraries Libraries { get; } = new();

    public IReadOnlyCollection<FollowedShard> Shards => _shards.Values;

    public long NextSegment { get; private set; }

    /// <summary>The oldest segment that has an entry which is not merged yet.</summary>
    public long QueuedFrom => Shards.Min(shard => shard.Queue.FirstSegment) ?? NextSegment;

    /// <summary>It is still reading the segments before its checkpoint again.</summary>
    public bool IsResuming => _requeue is not null;

    public FollowedShard ShardOf(NodeId id) => _shards.TryGetValue(id, out var shard) ? shard : _shards[id] = new(id);

    /// <summary>The segments up to this one only fill the queues, which then keep their last entries.</summary>
    public void Requeue(long segment, Dictionary<NodeId, int> counts) =>
        _requeue = segment >= NextSegment ? (segment, counts) : null;

    /// <summary>Takes the segment <see cref="NextSegment"/>.</summary>
    public void Add(KeySegment segment)
    {
        var cursor = segment.Cursor.IsEmpty ? null : KeyChanges.Parse(segment.Cursor.Span);
        Enqueue(segment, cursor);
        NextSegment++;
        if (_requeue is var (last, counts))
        {
            if (NextSegment > last)
            {
                Shards.ToList().ForEach(shard => shard.Queue.KeepLast(counts[shard.Id]));
                _requeue = null;
            }

            return;
        }

        var untilMs = Math.Max(Slots.MergedMs, segment.ThroughMs);
        if (cursor is not null && !Shards.Any(shard => shard.Queue.IsUnknownAt(untilMs)))
        {
            Merge(untilMs, cursor);
        }
    }

    private void Enqueue(KeySegment segment, KeyChanges.Cursor? cursor)
    {
        foreach (var change in segment.Changes)
        {
            QueueOf(new ChangeReader(change.Span).Shard)?.Add(segment.Sequence, change);
        }

        foreach (var place in (cursor?.Places ?? []).Where(place => place.Start == LogStart.After))
        {
            QueueOf(place.Shard)?.AddPlace(segment.Sequence, new(place.Epoch.Epoch, place.Lsn));
        }

        ShardQueue? QueueOf(NodeId id) => IsResuming ? _shards.GetValueOrDefault(id)?.Queue : ShardOf(id).Queue;
    }

    private void Merge(long untilMs, KeyChanges.Cursor cursor)
    {
        // Changes of roles count from when they are archived, so a small skew between the shards' clocks does no harm.
        foreach (var slot in Changing())
        {
            Slots.Wait(slot);
        }

        foreach (var shard in Shards.ToList())
        {
            Slots.Merge(shard, untilMs);
            var place = cursor.Places.Find(place => place.Shard == shard.Id);
            shard.IsAwaited = place is { HasSlots: true };
            var hasLeft = place is null && shard.Slots.All(slot => slot.Version <= cursor.Version);
            if (hasLeft && shard.Queue.Count == 0)
            {
                shard.End();
                _shards.Remove(shard.Id);
            }
        }

        Slots.Release(Shards, Changing());
        Slots.MergedMs = untilMs;
        Libraries.Show(Slots.OwningShards, Log);
    }

    private HashSet<int> Changing()
    {
        HashSet<int> changing = [];
        foreach (var shard in Shards)
        {
            shard.FindChanging(changing);
        }

        return changing;
    }
}
