using System.Buffers.Binary;
using Trefoil.TimeSeries.Store;
using Trefoil.TimeSeries.Sync;

namespace Trefoil.Unit.TimeSeries.Sync;

/// <summary>A value as <see cref="ModelShards"/> has it: one field, one policy.</summary>
public readonly record struct ModelPoint(int Shard, long Series, long TimeNs, ulong Version, ulong Value);

/// <summary>A node's points as a sorted map, answering what a node answers: slow, and plainly right.</summary>
public sealed class ModelShards
{
    private readonly SortedDictionary<(int Shard, long TimeNs, long Series), ModelPoint> _points = [];

    /// <summary>Parts and points of one answer at most.</summary>
    public int Page { get; init; } = 1000;

    /// <summary>The values that each point counts as. A window with few values is sent, and not looked into.</summary>
    public int Weight { get; init; } = 1;

    /// <summary>Earlier points have expired.</summary>
    public long CutoffNs { get; set; } = long.MinValue;

    /// <summary>Batches that were stored.</summary>
    public int Stored { get; private set; }

    public IEnumerable<ModelPoint> Points => _points.Values.Where(point => point.TimeNs >= CutoffNs);

    /// <summary>False if it is too old.</summary>
    public bool Add(ModelPoint point)
    {
        var key = (point.Shard, point.TimeNs, point.Series);
        if (point.TimeNs >= CutoffNs && (!_points.TryGetValue(key, out var known) || (known.Version, known.Value).CompareTo((point.Version, point.Value)) < 0))
        {
            _points[key] = point;
        }

        return point.TimeNs >= CutoffNs;
    }

    /// <summary>What <see cref="ShardOutcome.LetGo"/> asks for.</summary>
    public bool LetGo(int shard, ulong digest)
    {
        var isSame = Sum(Points.Where(point => point.Shard == shard)) == digest;
        foreach (var key in _points.Keys.Where(key => isSame && key.Shard == shard).ToList())
        {
            _points.Remove(key);
        }

        return isSame;
    }

    internal ShardAnswer Answer(ShardRequest request) => request switch
    {
        ShardRequest.GetDigests question => Digests(question),
        ShardRequest.GetGroups question => Fetch(question),
        ShardRequest.StorePoints question => new ShardAnswer.Stored(question.Points.Sum(Store)),
        _ => throw new InvalidOperationException(),
    };

    private static ulong Sum(IEnumerable<ModelPoint> points) =>
        points.Aggregate(0ul, (sum, point) => sum + Trefoil.Primitives.Hash64.Of(Write(point)));

    private static byte[] Write(ModelPoint point)
    {
        var bytes = new byte[36];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, point.Shard);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(4), point.Series);
        BinaryPrimitives.WriteInt64LittleEndian(bytes.AsSpan(12), point.TimeNs);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(20), point.Version);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(28), point.Value);
        return bytes;
    }

    private ShardAnswer.Digests Digests(ShardRequest.GetDigests question)
    {
        var parts = Points
            .Where(point => point.Version <= question.Through && IsIn(point, question))
            .GroupBy(point => question.Level switch
            {
                DigestLevel.Shards => point.Shard,
                DigestLevel.Windows => ShardWindows.WindowOf(point.TimeNs),
                DigestLevel.Slices => ShardWindows.SliceOf(point.TimeNs),
                DigestLevel.Moments => ShardWindows.MomentOf(point.TimeNs),
                _ => point.Series,
            })
            .Where(part => part.Key >= question.From)
            .OrderBy(part => part.Key)
            .Select(part => new PartDigest(part.Key, Sum(part)) { Count = part.Count() * Weight })
            .ToList();
        return new ShardAnswer.Digests([.. parts.Take(Page)], parts.Count <= Page);
    }

    private static bool IsIn(ModelPoint point, ShardRequest.GetDigests question) => question switch
    {
        { Level: DigestLevel.Shards } => true,
        _ when point.Shard != question.Shard => false,
        { Level: DigestLevel.Windows } => true,
        { LastNs: { } lastNs } => point.TimeNs >= question.StartNs && point.TimeNs <= lastNs,
        _ => ShardWindows.StartOf(point.TimeNs, question.Bits) == question.StartNs,
    };

    /// <summary>Each point is a batch of its own.</summary>
    private ShardAnswer.Groups Fetch(ShardRequest.GetGroups question)
    {
        var wanted = (
            from point in Points
            where point.Shard == question.Shard && point.TimeNs >= question.FirstNs && point.TimeNs <= question.LastNs
            where question.Series.Count == 0 || question.Series.Contains(point.Series)
            let place = new GroupCursor(point.Series, point.TimeNs)
            where !question.From.IsAfter(place)
            orderby point.Series, point.TimeNs
            select (Place: place, Batch: new VersionedPoints("db", "rp", point.Version, Write(point)))).ToList();
        var page = wanted.Take(Page).Select(each => each.Batch).ToList();
        return new(page, page.Count * Weight, wanted.Count > Page ? wanted[Page].Place : null);
    }

    private int Store(VersionedPoints batch)
    {
        Stored++;
        var bytes = batch.Points.Span;
        return Add(new ModelPoint(
            BinaryPrimitives.ReadInt32LittleEndian(bytes), BinaryPrimitives.ReadInt64LittleEndian(bytes[4..]), BinaryPrimitives.ReadInt64LittleEndian(bytes[12..]),
            batch.Version, BinaryPrimitives.ReadUInt64LittleEndian(bytes[28..]))) ? 0 : 1;
    }
}
