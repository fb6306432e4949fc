using System.Runtime.InteropServices;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Records;
using Trefoil.Assertions.Store;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding.Ranges;
using Trefoil.Storage.Ordered;

namespace Trefoil.Assertions.Sync;

/// <summary>What this node holds of each range, as trees that peers compare with theirs: kept up by every commit, and saved with it or rebuilt by a walk.</summary>
/// <remarks>
/// Any thread may call it. <see cref="Follow"/> whenever the map of ranges changes, then <see cref="Build"/> on a thread that has time. A range has the records of all
/// claims whose subject lies in it, acts on them included. Assertions without a body (redacted) have no subject any more: they are the set <see cref="Bodiless"/>, which all
/// nodes have and which is made equal before any range. Acts on claims that are not known here are in no set until the claim comes.
/// </remarks>
internal sealed class RangeTrees
{
    private readonly IOrderedStore _store;
    private readonly RecordDigests _digests = new();
    private readonly Lock _gate = new();
    private readonly Lock _building = new();
    private readonly List<RangeTree> _found = [];
    private Dictionary<ulong, RangeTree> _trees = []; // by id of the range; looked up, and walked only to count
    private MetaRange _map = MetaRange.None;

    internal RangeTrees(IOrderedStore store, long leastSavedRecords)
    {
        _store = store;
        Saved = new SavedTrees(store, leastSavedRecords);
    }

    internal SavedTrees Saved { get; }

    /// <summary>The set that every node keeps: assertions without a body, and learned models.</summary>
    public static SetName Bodiless { get; } = new(0, 0);

    /// <summary>The map it follows.</summary>
    public MetaRange Map
    {
        get
        {
            lock (_gate)
            {
                return _map;
            }
        }
    }

    /// <summary>True while there is something for <see cref="Build"/> to do.</summary>
    public bool IsWaiting
    {
        get
        {
            lock (_gate)
            {
                return _trees.Values.Any(tree => tree.State == TreeState.Waiting);
            }
        }
    }

    /// <summary>True until every tree is complete.</summary>
    public bool IsCounting
    {
        get
        {
            lock (_gate)
            {
                return _trees.Values.Any(tree => tree.State != TreeState.Complete);
            }
        }
    }

    /// <summary>Keeps trees of the ranges of a map. Those whose bounds did not change stay, those that were merged are added up.</summary>
    /// <remarks>Of all ranges, as a node may have records of one that others own: copies it keeps for them, or what stayed when the range went. A tree without records costs nothing.</remarks>
    public void Follow(MetaRange map)
    {
        lock (_gate)
        {
            if (ReferenceEquals(map, _map))
            {
                return;
            }

            var trees = new Dictionary<ulong, RangeTree>();
            if (map.ShardCount > 0)
            {
                trees.Add(Bodiless.Id, _trees.GetValueOrDefault(Bodiless.Id) ?? new RangeTree());
            }

            foreach (var range in map.Ranges)
            {
                trees.Add(range.Id, Present(range, map.ShardCount) ?? new RangeTree());
            }

            if (trees.Count != _trees.Count || trees.Except(_trees).Any())
            {
                Saved.Outdate();
            }

            (_trees, _map) = (trees, map);
        }
    }

    /// <summary>Builds the trees that are waiting, by one walk over the claims between their bounds: about three seconds per million. Commits and readers go on.</summary>
    /// <exception cref="IOException">The store cannot be read. They wait again.</exception>
    public void Build() => BuildUntil(CancellationToken.None);

    /// <summary>The same. It throws once it is stopped, and the trees wait again.</summary>
    public void BuildUntil(CancellationToken stop)
    {
        lock (_building)
        {
            var targets = new Dictionary<ulong, RangeTree>();
            try
            {
                Fill(targets, stop);
            }
            finally
            {
                Forget(targets);
            }
        }
    }

    /// <summary>How large a range is here; null if there is no such range, or it is not counted yet.</summary>
    public RangeSize? SizeOf(ulong rangeId)
    {
        lock (_gate)
        {
            return _trees.TryGetValue(rangeId, out var tree) && tree.State == TreeState.Complete ? tree.Size : null;
        }
    }

    /// <summary>The tree of a map that records of a subject count in; null if nobody counts them.</summary>
    internal static RangeTree? Find(MetaRange map, Dictionary<ulong, RangeTree> trees, ReadOnlySpan<byte> subject)
    {
        var id = subject.IsEmpty ? Bodiless.Id : map.Find(subject)?.Id;
        var tree = id is { } known ? trees.GetValueOrDefault(known) : null;
        return tree is { State: not TreeState.Waiting } ? tree : null;
    }

    /// <summary>Takes the saved trees, if they are of the store as it is. Call it before anything else.</summary>
    internal void Load() => (_map, _trees) = Saved.Load() ?? (_map, _trees);

    /// <summary>Saves trees that were built since the last commit.</summary>
    internal void Save()
    {
        lock (_gate)
        {
            var batch = new OrderedBatch();
            Saved.Save(batch, _store.AppliedLsn, _map, _trees);
            if (batch.Count > 0)
            {
                _store.Write(batch);
            }
        }
    }

    /// <summary>Removes the subjects that have no claims any more from the samples, in memory and in the
    /// store.</summary>
    internal void ForgetRedactedSubjects()
    {
        lock (_building)
        {
            var gone = new SortedSet<byte[]>(SampledSubjects(), SubjectSample.Order);
            gone.RemoveWhere(subject => subject.Length == 0 || HasClaims(subject));
            lock (_gate)
            {
                foreach (var tree in _trees.Values)
                {
                    tree.Sample.Remove(gone);
                }

                var batch = new OrderedBatch();
                Saved.Delete(batch);
                Saved.Save(batch, _store.AppliedLsn, _map, _trees);
                _store.Write(batch);
            }
        }
    }

    /// <summary>Writes a batch and counts what it changes, as one step for whoever takes a snapshot to build from.</summary>
    internal void Write(OrderedBatch batch, RecordChanges changes)
    {
        lock (_gate)
        {
            if (_trees.Count == 0)
            {
                Saved.Void();
                _store.Write(batch);
                return;
            }

            var lsn = batch.AppliedLsn;
            if (changes.Moved.Count > 0)
            {
                // These are read from the store, so the trees are saved in a batch of their own.
                Count(changes.Moved, present: false);
                _store.Write(batch);
                Count(changes.Moved, present: true);
                batch = new OrderedBatch();
            }

            for (var i = 0; i < changes.Count; i++)
            {
                var (before, after) = (changes.Before(i), changes.After(i));
                var hasMoved = changes.Moved.Count > 0 && changes.Moved.Contains(after.Id);
                foreach (var tree in hasMoved ? [] : Find(changes.Subject(i)))
                {
                    if (before is null)
                    {
                        tree.Add(after.Id, _digests.Of(after), changes.Subject(i), RecordDigests.SizeOf(after));
                    }
                    else
                    {
                        tree.Change(after.Id, _digests.Of(before), _digests.Of(after));
                    }
                }
            }

            Saved.Save(batch, lsn, _map, _trees);
            if (batch.Count > 0)
            {
                _store.Write(batch);
            }
        }
    }

    /// <summary>Shows a tree that has everything to whoever answers for it; or says why there is none.</summary>
    internal string? Ask(SetName set, Action<DigestTree> look)
    {
        lock (_gate)
        {
            if (Refuse(set) is { } refusal)
            {
                return refusal;
            }

            look(_trees[set.Id].Digests);
            return null;
        }
    }

    /// <summary>Why this node does not answer for a set; null if it does.</summary>
    internal string? Refuse(SetName set)
    {
        lock (_gate)
        {
            if (!_trees.TryGetValue(set.Id, out var tree))
            {
                return $"There is no range {set.Id} in the map of this node.";
            }

            if (set.Id != Bodiless.Id && _map.Find(set.Id) is { } range && range.Generation != set.Generation)
            {
                return $"Range {set.Id} is at generation {range.Generation} here, and at {set.Generation} there: retry once both nodes have the same topology.";
            }

            return tree.State == TreeState.Complete ? null : $"Range {set.Id} is still being counted: try again.";
        }
    }

    private List<byte[]> SampledSubjects()
    {
        lock (_gate)
        {
            return [.. _trees.Values.SelectMany(tree => tree.Sample.Subjects)];
        }
    }

    private bool HasClaims(byte[] subject)
    {
        using var claims = _store.Scan([StoreKeys.Subjects, .. subject, 0], [StoreKeys.Subjects, .. subject, 1]);
        return claims.MoveNext();
    }

    private void Fill(Dictionary<ulong, RangeTree> targets, CancellationToken stop)
    {
        OrderedSnapshot snapshot;
        MetaRange map;
        lock (_gate)
        {
            foreach (var (id, tree) in _trees)
            {
                if (tree.State == TreeState.Waiting)
                {
                    tree.State = TreeState.Building;
                    targets.Add(id, tree);
                }
            }

            if (targets.Count == 0)
            {
                return;
            }

            (snapshot, map) = (_store.Snapshot(), _map);
        }

        using (snapshot)
        {
            var counted = targets.Keys.ToDictionary(id => id, _ => new RangeTree());
            using (var scan = new RangeScan(snapshot, map, stop))
            {
                scan.Run(counted);
            }

            lock (_gate)
            {
                foreach (var (id, tree) in targets)
                {
                    tree.Unite(counted[id]);
                    tree.State = TreeState.Complete;
                }
            }
        }
    }

    /// <summary>Trees whose walk was broken off have only what came during it: new ones take their place, and wait.</summary>
    private void Forget(Dictionary<ulong, RangeTree> targets)
    {
        lock (_gate)
        {
            foreach (var (id, tree) in _trees.ToList())
            {
                if (tree.State == TreeState.Building && targets.ContainsValue(tree))
                {
                    _trees[id] = new RangeTree();
                }
            }
        }
    }

    /// <summary>A tree for a range from those there are: one with the same bounds, or two that make it up.</summary>
    private RangeTree? Present(RangeDescriptor range, int shardCount)
    {
        if (_map.ShardCount != shardCount)
        {
            return null;
        }

        var parts = _map.Of(range.Shard).Where(part => range.Contains(part.Start.Span)).ToList();
        var covers = parts.Count > 0 && parts[0].Start.Span.SequenceEqual(range.Start.Span) && parts[^1].End.Span.SequenceEqual(range.End.Span);
        if (!covers || !parts.TrueForAll(part => _trees.TryGetValue(part.Id, out var tree) && (parts.Count == 1 || tree.State == TreeState.Complete)))
        {
            return null;
        }

        if (parts.Count == 1)
        {
            return _trees[parts[0].Id];
        }

        var whole = new RangeTree { State = TreeState.Complete };
        parts.ForEach(part => whole.Unite(_trees[part.Id]));
        return whole;
    }

    /// <summary>The trees that records of a subject count in. The result holds until the next call.</summary>
    private ReadOnlySpan<RangeTree> Find(ReadOnlySpan<byte> subject)
    {
        _found.Clear();
        if (Find(_map, _trees, subject) is { } tree)
        {
            _found.Add(tree);
        }

        if (Saved.FindOutdated(subject) is { } outdated && !_found.Contains(outdated))
        {
            _found.Add(outdated);
        }

        return CollectionsMarshal.AsSpan(_found);
    }

    /// <summary>Takes all records of assertions, as they are stored now, out of the sets they are in, or puts them in.</summary>
    private void Count(SortedSet<AssertionId> ids, bool present)
    {
        if (ids.Count == 0)
        {
            return;
        }

        using var reader = new AssertionReader(_store);
        foreach (var id in ids)
        {
            var records = reader.RecordsOf(id);
            var home = ClaimHome.Of(records.OfType<Record.Claim>().FirstOrDefault());
            foreach (var tree in home.IsKnown ? Find(home.Subject) : [])
            {
                foreach (var record in records)
                {
                    if (present)
                    {
                        tree.Add(id, _digests.Of(record), home.Subject, RecordDigests.SizeOf(record));
                    }
                    else
                    {
                        tree.Remove(id, _digests.Of(record), RecordDigests.SizeOf(record));
                    }
                }
            }
        }
    }
}
