using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Sync;

/// <summary>Asks for the points of some series page by page, as compressed groups.</summary>
internal sealed class PointFetch
{
    private readonly List<long> _series = []; // that are left
    private ShardRequest.GetGroups? _next;
    private long _owed; // values that the side was seen to have, and has not sent yet

    /// <summary>Null if all has been fetched.</summary>
    public ShardRequest? Next => _next;

    /// <summary>Begins to fetch groups, from one time to another.</summary>
    public void BeginGroups(int shard, long firstNs, long lastNs, IEnumerable<long> series)
    {
        _series.AddRange(series);
        Continue(new ShardRequest.GetGroups(shard, firstNs, lastNs, [], GroupCursor.First));
    }

    /// <summary>Begins to fetch the groups of all series in a run.</summary>
    public void BeginRun(int shard, WindowRun run) =>
        (_next, _owed) =
            (new ShardRequest.GetGroups(shard, run.FirstNs, run.LastNs, [], GroupCursor.First), run.Values);

    /// <summary>False if the answer does not fit the request, or if the side has lost points since its digests, as one
    /// does that is wiped meanwhile.</summary>
    public bool Take(ShardRequest.GetGroups request, ShardAnswer.Groups groups)
    {
        _owed = Math.Max(0, _owed - groups.Values);
        if (groups.Next is { } next)
        {
            _next = request with { From = next };
            return next.IsAfter(request.From);
        }

        _series.RemoveRange(0, request.Series.Count);
        Continue(request with { From = GroupCursor.First });
        return _owed == 0;
    }

    private void Continue(ShardRequest.GetGroups request)
    {
        var series = _series[..Math.Min(_series.Count, ShardLimits.SeriesPerRequest)];
        _next = series.Count == 0 ? null : request with { Series = series };
    }
}
