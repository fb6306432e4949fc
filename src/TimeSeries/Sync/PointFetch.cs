using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Asks for the points of some series page by page: as batches, or as compressed groups.</summary>
internal sealed class PointFetch
{
    private readonly List<long> _series = []; // that are left
    private ShardRequest? _next;

    /// <summary>Null if all has been fetched.</summary>
    public ShardRequest? Next => _next;

    /// <summary>Begins to fetch batches, of a part of time that is 2^<paramref name="bits"/> ns long.</summary>
    public void BeginPoints(int shard, long startNs, int bits, IEnumerable<long> series)
    {
        _series.AddRange(series);
        Continue(new ShardRequest.GetPoints(shard, startNs, bits, [], long.MinValue));
    }

    /// <summary>Begins to fetch groups; <paramref name="series"/> is null for all.</summary>
    public void BeginGroups(int shard, long firstNs, long lastNs, IEnumerable<long>? series)
    {
        _series.AddRange(series ?? []);
        _next = new ShardRequest.GetGroups(shard, firstNs, lastNs, [], GroupCursor.First);
        if (series is not null)
        {
            Continue(_next);
        }
    }

    /// <summary>False if the answer does not fit the request.</summary>
    public bool Take(ShardRequest.GetPoints request, ShardAnswer.Points points)
    {
        var isStuck = points.Looked == 0 && points.NextNs <= request.FromNs;
        if (points.Looked < 0 || points.Looked > request.Series.Count || isStuck)
        {
            return false;
        }

        _series.RemoveRange(0, points.Looked);
        Continue(request with { FromNs = points.NextNs });
        return true;
    }

    /// <inheritdoc cref="Take(ShardRequest.GetPoints, ShardAnswer.Points)"/>
    public bool Take(ShardRequest.GetGroups request, ShardAnswer.Groups groups)
    {
        if (groups.Next is { } next)
        {
            _next = request with { From = next };
            return next.IsAfter(request.From);
        }

        _series.RemoveRange(0, request.Series.Count);
        Continue(request with { From = GroupCursor.First });
        return true;
    }

    private void Continue(ShardRequest request)
    {
        var series = _series[..Math.Min(_series.Count, ShardLimits.SeriesPerRequest)];
        _next = series.Count == 0 ? null
            : request is ShardRequest.GetGroups groups ? groups with { Series = series }
            : (ShardRequest.GetPoints)request with { Series = series };
    }
}
