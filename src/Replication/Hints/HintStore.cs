using Trefoil.Primitives;
using Trefoil.Storage.Files;

namespace Trefoil.Replication.Hints;

/// <summary>What opening found.</summary>
internal abstract record HintOpenResult
{
    private HintOpenResult()
    {
    }

    /// <summary>Ready: every hint that was committed and not delivered is there.</summary>
    public sealed record Opened(HintStore Store) : HintOpenResult;

    /// <summary>What is on disk may not be used; the text says where and what to do.</summary>
    public sealed record Refused(string Refusal) : HintOpenResult;
}

/// <summary>Writes for members that are away, durable here until each has them: hinted handoff.</summary>
/// <remarks>
/// A hint is bytes that may be delivered more than once: what it says must unite with what is there. Per member they leave in the order they came, one batch at a time; a member that
/// does not take them is tried again after pauses that double. Bounded by bytes and age: beyond that whoever writes is told, and comparison finds the rest.
/// One owner. <c>nowMs</c> is the wall clock, ms since 1970, as hints outlive the process.
/// </remarks>
internal sealed class HintStore : IDisposable
{
    private readonly SortedDictionary<NodeId, HintQueue> _queues = [];
    private readonly IDisk _disk;
    private readonly string _directory;
    private readonly HintLimits _limits;
    private readonly Func<bool> _mayExpire;
    private readonly Prng _random;
    private readonly SortedSet<NodeId> _written = [];

    private HintStore(IDisk disk, string directory, HintLimits limits, Func<bool> mayExpire, Prng random) =>
        (_disk, _directory, _limits, _mayExpire, _random) = (disk, directory, limits, mayExpire, random);

    /// <summary>Members that something is kept for.</summary>
    public IEnumerable<NodeId> Targets => _queues.Where(queue => queue.Value.Count > 0).Select(queue => queue.Key);

    /// <summary>Hints that were too old, so far.</summary>
    public long Expired { get; private set; }

    /// <summary>When to ask <see cref="Next"/> again; null while there is nothing to send.</summary>
    public long? DueMs => _queues.Values.Min(queue => queue.DueMs);

    private string Index => $"{_directory}/targets";

    /// <summary>Opens or creates the hints in a directory.</summary>
    /// <remarks><paramref name="mayExpire"/> is false while the wall clock is in doubt.</remarks>
    public static HintOpenResult Open(
        IDisk disk, string directory, HintLimits limits, Func<bool> mayExpire, Prng random)
    {
        disk.CreateDirectory(directory);
        var store = new HintStore(disk, directory, limits, mayExpire, random);
        var found = AtomicFile.Read(disk, store.Index);
        if (found is AtomicFileResult.Corrupt corrupt)
        {
            return new HintOpenResult.Refused(corrupt.Refusal);
        }

        var targets = found is AtomicFileResult.Found(var content) ? content : default;
        for (; targets.Length >= NodeId.Size; targets = targets[NodeId.Size..])
        {
            if (store.OpenQueue(NodeId.Read(targets.Span)) is { } refusal)
            {
                store.Dispose();
                return new HintOpenResult.Refused(refusal);
            }
        }

        return new HintOpenResult.Opened(store);
    }

    /// <summary>Keeps a hint for a member. False: there is no room for it, and nobody may count it as a copy. Durable after <see cref="Commit"/>.</summary>
    /// <exception cref="DiskFailure">The disk failed; the process must end.</exception>
    public bool Add(NodeId target, ReadOnlySpan<byte> hint, long nowMs) => Add(target, hint, nowMs, expires: true);

    /// <summary>The same. A hint that does not expire also holds those behind it until it is delivered.</summary>
    internal bool Add(NodeId target, ReadOnlySpan<byte> hint, long nowMs, bool expires)
    {
        if (!_queues.TryGetValue(target, out var queue))
        {
            // The name first: a log that no name leads to would be forgotten at the next start.
            AtomicFile.Write(_disk, Index, [.. _queues.Keys.Append(target).SelectMany(Bytes)]);
            if (OpenQueue(target) is { } refusal)
            {
                throw new DiskFailure(refusal);
            }

            queue = _queues[target];
        }

        Expired += _mayExpire() ? queue.DropOld(nowMs) : 0;
        if (!queue.Add(hint, expires ? nowMs : HintQueue.Ageless))
        {
            return false;
        }

        _written.Add(target);
        return true;
    }

    /// <summary>Makes everything added durable: one sync per member that got something.</summary>
    /// <exception cref="DiskFailure">The disk failed; the process must end.</exception>
    public void Commit()
    {
        foreach (var target in _written)
        {
            _queues[target].Commit();
        }

        _written.Clear();
    }

    /// <summary>Hints that are due, the longest waiting member first; null if there are none. Say what became of them before that member's next.</summary>
    public HintBatch? Next(long nowMs)
    {
        foreach (var (target, queue) in _queues.Where(queue => queue.Value.IsDue(nowMs)).OrderBy(queue => queue.Value.DueMs).ToList())
        {
            Expired += _mayExpire() ? queue.DropOld(nowMs) : 0;
            if (queue.Take(target) is { } batch)
            {
                return batch;
            }
        }

        return null;
    }

    /// <summary>The member has them on its disk: they are not needed any more.</summary>
    public void Delivered(HintBatch batch)
    {
        if (_queues.TryGetValue(batch.Target, out var queue))
        {
            queue.Delivered(batch);
        }
    }

    /// <summary>It did not take them, or perhaps: they will be sent again after a pause.</summary>
    public void Failed(HintBatch batch, long nowMs)
    {
        if (_queues.TryGetValue(batch.Target, out var queue))
        {
            queue.Failed(nowMs, _random);
        }
    }

    /// <summary>A member was seen alive: it is tried at once.</summary>
    public void Returned(NodeId target)
    {
        if (_queues.TryGetValue(target, out var queue))
        {
            queue.Hurry();
        }
    }

    /// <summary>Bytes kept for a member.</summary>
    public long BytesFor(NodeId target) => _queues.TryGetValue(target, out var queue) ? queue.Bytes : 0;

    /// <summary>When the oldest hint for one of <see cref="Targets"/> came; null if it never expires.</summary>
    internal long? OldestMsFor(NodeId target) => _queues[target].OldestMs;

    /// <inheritdoc cref="HintQueue.OnDisk"/>
    internal IEnumerable<ReadOnlyMemory<byte>> OnDisk() => _queues.Values.SelectMany(queue => queue.OnDisk());

    /// <summary>Rewrites the logs that have a hint to replace, so that no file holds it any more.</summary>
    internal void Replace(HintReplacer replace)
    {
        foreach (var queue in _queues.Values.Where(queue => queue.OnDisk().Any(hint => replace(hint) is not null)))
        {
            queue.Rewrite(replace);
        }
    }

    /// <summary>Closes the logs. What was not committed is lost.</summary>
    public void Dispose()
    {
        foreach (var queue in _queues.Values)
        {
            queue.Dispose();
        }
    }

    private string? OpenQueue(NodeId target)
    {
        var (queue, refusal) = HintQueue.Open(_disk, $"{_directory}/{target}", _limits);
        if (queue is null)
        {
            return refusal;
        }

        _queues.Add(target, queue);
        return null;
    }

    private static byte[] Bytes(NodeId id)
    {
        var bytes = new byte[NodeId.Size];
        id.Write(bytes);
        return bytes;
    }
}
