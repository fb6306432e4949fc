namespace Trefoil.Backup.Keys;

/// <summary>Follows the keys of a sharded cluster, by giving the standby the log of a <see cref="ShardMerge"/>.</summary>
/// <remarks>A new follower merges again from the standby's checkpoint, or from the backup, and the standby skips the
/// records that it has.</remarks>
internal sealed class ShardedFollower(KeyFollower standby, IKeyArchive archive)
{
    /// <summary>A checkpoint is tried after so many segments.</summary>
    private const int CheckpointSegments = 4;

    private ShardMerge? _merge;
    private long _neededFrom;
    private long _checkpointAt;

    /// <summary>The standby has all changes of keys up to this Unix time.</summary>
    public long ThroughMs { get; private set; }

    /// <summary>The first segment that another follower would read.</summary>
    public async Task<long> NeededFromAsync(CancellationToken cancellation)
    {
        _merge ??= await ResumeAsync(cancellation);
        return _neededFrom;
    }

    /// <summary>Applies consecutive segments, and first any before them that this follower has not seen.</summary>
    public async Task ApplyAsync(IReadOnlyList<KeySegment> segments, CancellationToken cancellation)
    {
        // After a failure the standby may lack a part of the merged log, so the merge is then made anew.
        var merge = _merge ?? await ResumeAsync(cancellation);
        _merge = null;
        while (merge.NextSegment < segments[0].Sequence)
        {
            merge.Add(await archive.ReadAsync(merge.NextSegment, cancellation));
            await SendAsync(merge, cancellation);
        }

        foreach (var segment in segments.Where(segment => segment.Sequence == merge.NextSegment))
        {
            merge.Add(segment);
        }

        await SendAsync(merge, cancellation);
        (_merge, ThroughMs) = (merge, merge.Slots.ThroughMs);
    }

    private async Task SendAsync(ShardMerge merge, CancellationToken cancellation)
    {
        await standby.ApplyAsync(merge.Log.Take(), cancellation);
        if (merge.NextSegment >= _checkpointAt && MergeCheckpoint.TryWrite(merge) is { } checkpoint)
        {
            await standby.StoreCheckpointAsync(checkpoint, cancellation);
            (_neededFrom, _checkpointAt) = (merge.QueuedFrom, merge.NextSegment + CheckpointSegments);
        }
    }

    private async Task<ShardMerge> ResumeAsync(CancellationToken cancellation)
    {
        var checkpoint = await standby.ReadCheckpointAsync(cancellation);
        var merge = checkpoint.IsEmpty ? await StartAsync(cancellation) : MergeCheckpoint.Read(checkpoint.Span);
        _neededFrom = _checkpointAt = merge.NextSegment;
        return merge;
    }

    private async Task<ShardMerge> StartAsync(CancellationToken cancellation)
    {
        var (backup, firstSegment) = await archive.StartAsync(cancellation);
        return await MergeStart.ReadAsync(backup, firstSegment, cancellation);
    }
}
