using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Brings to one side what the other one has of some shards and it lacks, at a cost that follows the difference and not the size.</summary>
/// <remarks>
/// It goes down from shards to windows of time, slices and moments of these, and series; the points of those that differ are united with what is there, by their original versions. Ask
/// what <see cref="Next"/> says, give the answer to <see cref="Handle"/>, until there is no next. It can be dropped at any moment: what was stored stays, and another session begins with
/// what still differs. Nothing is taken away: the other way round is a session of the other node. One owner.
/// Points travel compressed, and windows that are small or mostly missing are sent as a
/// <see cref="WindowRun"/>.
/// </remarks>
/// <param name="shards">Which; others are left alone.</param>
/// <param name="from">Who has what is brought.</param>
/// <param name="through">Values with a higher version do not count: they may be on their way.</param>
/// <param name="taken">What earlier sessions between these two brought, in the same direction.</param>
internal sealed class ShardSession(IReadOnlySet<int> shards, SyncSide from, ulong through, TakenWindows taken)
{
    /// <summary>Where more of 64 parts differ, all of it is compared by series: further steps would cost more than they spare.</summary>
    private const int MaxParts = 16;

    /// <summary>So many neighbouring slices that differ are compared by series together. Each look decodes the same groups.</summary>
    private const int LeastJoinedSlices = 3;

    private readonly Stack<Place> _open = new([new Place(DigestLevel.Shards, 0, 0, 0)]);
    private readonly PointFetch _fetch = new();
    private ShardStep? _asked;
    private ShardAnswer.Digests? _there;
    private IReadOnlyList<VersionedPoints> _page = [];
    private long _pageValues;
    private bool _isWhole = true; // no point was refused of the windows that are looked into
    private bool _ended;

    /// <summary>What it did so far, and how it ended.</summary>
    public ShardReport Report { get; private set; } = new();

    /// <summary>Who has what is brought.</summary>
    public SyncSide From => from;

    /// <summary>The only node that may answer; none if any may.</summary>
    internal NodeId Addressee { get; init; }

    private SyncSide To => from == SyncSide.Local ? SyncSide.Remote : SyncSide.Local;

    /// <summary>What to ask next; the same until it is answered. Null: it is over.</summary>
    public ShardStep? Next()
    {
        if (_asked is null && !_ended)
        {
            _asked = Transfer() ?? Descend();
            _ended = _asked is null;
        }

        return _asked;
    }

    /// <summary>Takes the answer to what <see cref="Next"/> said.</summary>
    public void Handle(ShardAnswer answer)
    {
        var asked = _asked ?? throw new InvalidOperationException("Nothing was asked.");
        _asked = null;
        var fits = (asked.Request, answer) switch
        {
            (_, ShardAnswer.Refused refused) => End(refused.Reason),
            (ShardRequest.GetDigests request, ShardAnswer.Digests digests) => Compare(asked.Side, request, digests),
            (ShardRequest.GetGroups request, ShardAnswer.Groups groups) =>
                _fetch.Take(request, groups) && Hold(groups.Batches, groups.Values),
            (ShardRequest.StorePoints, ShardAnswer.Stored stored) => Store(stored),
            _ => false,
        };
        if (!fits)
        {
            End($"The {(asked.Side == SyncSide.Local ? "local side" : "peer")} answered {asked.Request.GetType().Name} with a {answer.GetType().Name} that does not fit it.");
        }
    }

    /// <summary>Whether it is about a shard.</summary>
    internal bool Has(int shard) => shards.Contains(shard);

    private ShardStep? Transfer() =>
        _page.Count > 0 ? new ShardStep(To, new ShardRequest.StorePoints(_page))
        : _fetch.Next is { } fetch ? new ShardStep(from, fetch)
        : null;

    private ShardStep? Descend()
    {
        while (_open.TryPeek(out var place))
        {
            if (place.Run is { IsMostlyMissing: true } run && place.Level is not null)
            {
                _open.Pop();
                _fetch.BeginRun(place.Shard, run);
                return Transfer();
            }

            if (place.Level is { } level)
            {
                var request =
                    new ShardRequest.GetDigests(level, place.Shard, place.StartNs, place.Bits, place.From, through);
                return new ShardStep(
                    _there is null ? from : To,
                    request with { LastNs = place.LastNs, Addressee = Addressee });
            }

            Close(_open.Pop());
        }

        return null;
    }

    /// <summary>Everything below it has been brought.</summary>
    private void Close(Place place)
    {
        if (place.IsShard)
        {
            Report.Complete[place.Shard] = place.Digest;
            return;
        }

        foreach (var window in place.Run?.Windows ?? [new PartDigest(place.StartNs, place.Digest)])
        {
            taken.Add(place.Shard, window.Key, window.Digest, _isWhole);
        }

        Finish(place.Shard, _isWhole);
        _isWhole = true;
    }

    /// <summary>First from the side that has it: where that has nothing, the other one is not asked.</summary>
    private bool Compare(SyncSide side, ShardRequest.GetDigests request, ShardAnswer.Digests digests)
    {
        if ((digests.Parts.Count == 0 && !digests.IsAll) || !Ascend(digests.Parts, request.From))
        {
            return false;
        }

        if (side == from && digests.Parts.Count > 0)
        {
            _there = digests;
            return true;
        }

        var (place, there) = (_open.Pop(), _there ?? digests);
        var here = side == from ? [] : digests.Parts;
        _there = null;

        // Either side may have stopped early: the rest is asked again, behind what is below these.
        var end = Math.Min(there.IsAll ? long.MaxValue : there.Parts[^1].Key, digests.IsAll ? long.MaxValue : digests.Parts[^1].Key);
        if (end < long.MaxValue)
        {
            _open.Push(place with { From = end + 1 });
        }

        var (next, pairs) = (0, new List<Pair>());
        foreach (var part in there.Parts.TakeWhile(part => part.Key <= end))
        {
            while (next < here.Count && here[next].Key < part.Key)
            {
                next++;
            }

            pairs.Add(new Pair(part, next < here.Count && here[next].Key == part.Key ? here[next] : null));
        }

        Open(place, pairs);
        return true;
    }

    private static bool Ascend(IReadOnlyList<PartDigest> parts, long from)
    {
        for (var i = 0; i < parts.Count; i++)
        {
            if (i == 0 ? parts[i].Key < from : parts[i].Key <= parts[i - 1].Key)
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Has the parts looked into that differ. What is put on the stack last comes first: the latest times.</summary>
    private void Open(Place parent, List<Pair> pairs)
    {
        var shard = parent.Shard;
        var differing = pairs.Where(pair => pair.Differs).Select(pair => pair.There).ToList();
        switch (parent.Level)
        {
            case DigestLevel.Shards:
                pairs.Where(pair => shards.Contains((int)pair.There.Key)).ToList().ForEach(OpenShard);
                break;

            case DigestLevel.Windows:
                OpenWindows(shard, pairs);
                break;

            case DigestLevel.Slices or DigestLevel.Moments when differing.Count > MaxParts:
                _open.Push(parent with { Level = DigestLevel.Series, From = long.MinValue });
                break;

            case DigestLevel.Slices:
                OpenSlices(shard, differing);
                break;

            case DigestLevel.Moments:
                differing.ForEach(part => _open.Push(new Place(DigestLevel.Series, shard, part.Key, ShardWindows.MomentBits)));
                break;

            case DigestLevel.Series:
                var last = parent.LastNs ?? (parent.StartNs + (1L << parent.Bits) - 1);
                _fetch.BeginGroups(shard, parent.StartNs, last, differing.Select(part => part.Key));
                break;
        }
    }

    private void OpenShard(Pair pair)
    {
        var shard = (int)pair.There.Key;
        Report.Sizes[shard] = new ShardSize(pair.There.Count, pair.Here?.Count ?? 0);
        if (!pair.Differs)
        {
            Report.Complete[shard] = pair.There.Digest;
            return;
        }

        Report.Differing++;
        _open.Push(new Place(null, shard, 0, 0) { Digest = pair.There.Digest, IsShard = true });
        _open.Push(new Place(DigestLevel.Windows, shard, 0, 0));
    }

    private void OpenWindows(int shard, List<Pair> windows)
    {
        var differing = windows.Count(window => window.Differs);
        WindowRun? run = null; // that the window before is in
        foreach (var (there, here) in windows)
        {
            if (there.Digest == here?.Digest)
            {
                run = null;
            }
            else if (taken.Find(shard, there) is { } isWhole)
            {
                run = null;
                Finish(shard, isWhole);
            }
            else if (WindowRun.TakesAmong(differing, there.Count, here?.Count ?? 0))
            {
                run = run is { IsFull: false } ? run : OpenRun(shard, there.Key);
                run.Add(there, here?.Count ?? 0);
            }
            else
            {
                run = null;
                _open.Push(new Place(null, shard, there.Key, 0) { Digest = there.Digest });
                _open.Push(new Place(DigestLevel.Slices, shard, there.Key, ShardWindows.WindowBits));
            }
        }
    }

    private void OpenSlices(int shard, List<PartDigest> differing)
    {
        const int bits = ShardWindows.SliceBits;
        foreach (var run in differing.Index().GroupBy(slice => (slice.Item.Key >> bits) - slice.Index, slice => slice.Item.Key))
        {
            if (run.Count() >= LeastJoinedSlices)
            {
                _open.Push(new Place(DigestLevel.Series, shard, run.First(), 0) { LastNs = run.Last() + (1L << bits) - 1 });
            }
            else
            {
                run.ToList().ForEach(startNs => _open.Push(new Place(DigestLevel.Moments, shard, startNs, bits)));
            }
        }
    }

    private WindowRun OpenRun(int shard, long startNs)
    {
        var run = new WindowRun();
        _open.Push(new Place(null, shard, startNs, 0) { Run = run });
        _open.Push(new Place(DigestLevel.Series, shard, startNs, 0) { Run = run });
        return run;
    }

    private void Finish(int shard, bool isWhole)
    {
        if (!isWhole)
        {
            Report.Refusing.Add(shard);
        }
    }

    /// <summary>Keeps a page until it is stored.</summary>
    private bool Hold(IReadOnlyList<VersionedPoints> batches, long values)
    {
        (_page, _pageValues) = (batches, values);
        return true;
    }

    private bool Store(ShardAnswer.Stored stored)
    {
        Report.Batches += _page.Count;
        Report.Bytes += _page.Sum(batch => (long)batch.Points.Length);
        Report.Values += _pageValues;
        Report.Refused += stored.Rejected;

        // No read misses what has expired here. But this node drops nothing because a peer thinks that it has expired.
        _isWhole &= stored.Rejected == 0 || (stored.AreExpired && To == SyncSide.Local);
        _page = [];
        return true;
    }

    private bool End(string failure)
    {
        (_ended, Report.Failure) = (true, failure);
        return true;
    }

    /// <summary>A part on the side that has it, and on the other one.</summary>
    private readonly record struct Pair(PartDigest There, PartDigest? Here)
    {
        public bool Differs => There.Digest != Here?.Digest;
    }

    /// <summary>Something that differs.</summary>
    /// <param name="Level">What its parts are that are to be compared; null: that has been done.</param>
    /// <param name="Shard">Where it is.</param>
    /// <param name="StartNs">Of a part of time.</param>
    /// <param name="Bits">Its length.</param>
    private readonly record struct Place(DigestLevel? Level, int Shard, long StartNs, int Bits)
    {
        /// <summary>The next part.</summary>
        public long From { get; init; } = long.MinValue;

        /// <summary>Where all has been done: what it was on the side that has it.</summary>
        public ulong Digest { get; init; }

        /// <summary>It is a whole shard.</summary>
        public bool IsShard { get; init; }

        /// <summary>It is these windows.</summary>
        public WindowRun? Run { get; init; }

        /// <summary>The end of several windows or slices; null for a single part of time.</summary>
        public long? LastNs { get => field ?? Run?.LastNs; init; }
    }
}
