using Trefoil.Replication.Merkle;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Brings to one side what the other one has of some shards and it lacks, at a cost that follows the difference and not the size.</summary>
/// <remarks>
/// It goes down from shards to windows of time, slices and moments of these, and series; the points of those that differ are united with what is there, by their original versions. Ask
/// what <see cref="Next"/> says, give the answer to <see cref="Handle"/>, until there is no next. It can be dropped at any moment: what was stored stays, and another session begins with
/// what still differs. Nothing is taken away: the other way round is a session of the other node. One owner.
/// </remarks>
/// <param name="shards">Which; others are left alone.</param>
/// <param name="from">Who has what is brought.</param>
/// <param name="through">Values with a higher version do not count: they may be on their way.</param>
/// <param name="taken">What earlier sessions between these two brought, in the same direction.</param>
public sealed class ShardSession(IReadOnlySet<int> shards, SyncSide from, ulong through, TakenWindows taken)
{
    /// <summary>Where more of 64 parts differ, all of it is compared by series: further steps would cost more than they spare.</summary>
    private const int MaxParts = 16;

    private readonly Stack<Place> _open = new([new Place(DigestLevel.Shards, 0, 0, 0)]);
    private readonly List<long> _series = []; // of what is below, that are to be fetched
    private ShardStep? _asked;
    private ShardAnswer.Digests? _there;
    private Place _fetched;
    private long _fetchFromNs;
    private IReadOnlyList<VersionedPoints> _page = [];
    private bool _isWhole = true; // no point was refused of the window that is looked into
    private bool _ended;

    /// <summary>What it did so far, and how it ended.</summary>
    public ShardReport Report { get; private set; } = new();

    /// <summary>Who has what is brought.</summary>
    public SyncSide From => from;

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
        ArgumentNullException.ThrowIfNull(answer);
        var asked = _asked ?? throw new InvalidOperationException("Nothing was asked.");
        _asked = null;
        var fits = (asked.Request, answer) switch
        {
            (_, ShardAnswer.Refused refused) => End(refused.Reason),
            (ShardRequest.GetDigests request, ShardAnswer.Digests digests) => Compare(asked.Side, request, digests),
            (ShardRequest.GetPoints request, ShardAnswer.Points points) => Take(request, points),
            (ShardRequest.StorePoints, ShardAnswer.Stored stored) => Store(stored),
            _ => false,
        };
        if (!fits)
        {
            End($"The {(asked.Side == SyncSide.Local ? "local side" : "peer")} answered {asked.Request.GetType().Name} with a {answer.GetType().Name} that does not fit it.");
        }
    }

    private ShardStep? Transfer() =>
        _page.Count > 0 ? new ShardStep(To, new ShardRequest.StorePoints(_page))
        : _series.Count > 0 ? new ShardStep(from, new ShardRequest.GetPoints(
            _fetched.Shard, _fetched.StartNs, _fetched.Bits, _series[..Math.Min(_series.Count, ShardLimits.SeriesPerRequest)], _fetchFromNs))
        : null;

    private ShardStep? Descend()
    {
        while (_open.TryPeek(out var place))
        {
            if (place.Level is { } level)
            {
                return new ShardStep(_there is null ? from : To, new ShardRequest.GetDigests(level, place.Shard, place.StartNs, place.Bits, place.From, through));
            }

            // Everything below it has been brought.
            _open.Pop();
            if (place.IsShard)
            {
                Report.Complete[place.Shard] = place.Digest;
            }
            else
            {
                taken.Add(place.Shard, place.StartNs, place.Digest, _isWhole);
                Finish(place.Shard, _isWhole);
                _isWhole = true;
            }
        }

        return null;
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

        var (next, differing) = (0, new List<PartDigest>());
        foreach (var part in there.Parts.TakeWhile(part => part.Key <= end))
        {
            while (next < here.Count && here[next].Key < part.Key)
            {
                next++;
            }

            if (next == here.Count || here[next] != part)
            {
                differing.Add(part);
            }
            else if (place.Level == DigestLevel.Shards && shards.Contains((int)part.Key))
            {
                Report.Complete[(int)part.Key] = part.Digest;
            }
        }

        Open(place, differing);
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
    private void Open(Place parent, List<PartDigest> differing)
    {
        var shard = parent.Shard;
        switch (parent.Level)
        {
            case DigestLevel.Shards:
                foreach (var part in differing.Where(part => shards.Contains((int)part.Key)))
                {
                    Report.Differing++;
                    _open.Push(new Place(null, (int)part.Key, 0, 0) { Digest = part.Digest, IsShard = true });
                    _open.Push(new Place(DigestLevel.Windows, (int)part.Key, 0, 0));
                }

                break;

            case DigestLevel.Windows:
                foreach (var part in differing)
                {
                    if (taken.Find(shard, part) is { } isWhole)
                    {
                        Finish(shard, isWhole);
                        continue;
                    }

                    _open.Push(new Place(null, shard, part.Key, 0) { Digest = part.Digest });
                    _open.Push(new Place(DigestLevel.Slices, shard, part.Key, ShardWindows.WindowBits));
                }

                break;

            case DigestLevel.Slices or DigestLevel.Moments when differing.Count > MaxParts:
                _open.Push(parent with { Level = DigestLevel.Series, From = long.MinValue });
                break;

            case DigestLevel.Slices:
                differing.ForEach(part => _open.Push(new Place(DigestLevel.Moments, shard, part.Key, ShardWindows.SliceBits)));
                break;

            case DigestLevel.Moments:
                differing.ForEach(part => _open.Push(new Place(DigestLevel.Series, shard, part.Key, ShardWindows.MomentBits)));
                break;

            case DigestLevel.Series:
                (_fetched, _fetchFromNs) = (parent, long.MinValue);
                _series.AddRange(differing.Select(part => part.Key));
                break;
        }
    }

    private void Finish(int shard, bool isWhole)
    {
        if (!isWhole)
        {
            Report.Refusing.Add(shard);
        }
    }

    private bool Take(ShardRequest.GetPoints request, ShardAnswer.Points points)
    {
        if (points.Looked < 0 || points.Looked > request.Series.Count || (points.Looked == 0 && points.NextNs <= request.FromNs))
        {
            return false;
        }

        _series.RemoveRange(0, points.Looked);
        (_fetchFromNs, _page) = (points.NextNs, points.Batches);
        return true;
    }

    private bool Store(ShardAnswer.Stored stored)
    {
        Report.Batches += _page.Count;
        Report.Bytes += _page.Sum(batch => (long)batch.Points.Length);
        Report.Refused += stored.Rejected;
        _isWhole &= stored.Rejected == 0;
        _page = [];
        return true;
    }

    private bool End(string failure)
    {
        (_ended, Report.Failure) = (true, failure);
        return true;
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
    }
}

/// <summary>What a <see cref="ShardSession"/> came to.</summary>
public sealed class ShardReport
{
    /// <summary>Shards of which everything that was there has been brought, and their digests there. One without points is not among them.</summary>
    public SortedDictionary<int, ulong> Complete { get; } = [];

    /// <summary>Those of them that have points which the other side would not take, now or in an earlier session.</summary>
    public SortedSet<int> Refusing { get; } = [];

    /// <summary>Shards that were not equal.</summary>
    public int Differing { get; internal set; }

    /// <summary>Batches that were brought.</summary>
    public long Batches { get; internal set; }

    /// <summary>Their bytes.</summary>
    public long Bytes { get; internal set; }

    /// <summary>Points that were brought and not taken.</summary>
    public long Refused { get; internal set; }

    /// <summary>Why it ended before its time; null if it did not.</summary>
    public string? Failure { get; internal set; }
}
