using System.Collections.Concurrent;
using System.Text;
using Trefoil.Primitives;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>The queries that run now: SHOW QUERIES and KILL QUERY.</summary>
/// <remarks><paramref name="node"/> returns this node, or null while it is alone.</remarks>
internal sealed class RunningQueries(TimeProvider clock, Func<NodeId?> node)
{
    internal static readonly IReadOnlyList<string> Columns = ["qid", "query", "database", "duration", "status"];

    /// <summary>In a cluster, an id's last digits come from the node's id, so that ids rarely collide.</summary>
    private const ulong NodeDigits = 10_000;

    private readonly ConcurrentDictionary<ulong, RunningQuery> _queries = [];
    private ulong _lastId;

    /// <summary>How many.</summary>
    public int Count => _queries.Count;

    internal RunningQuery Add(QueryRequest request, TimeSpan timeout, CancellationToken cancel)
    {
        var id = Interlocked.Increment(ref _lastId);
        id = node() is { } self ? (id * NodeDigits) + (Hash64.Of(Encoding.UTF8.GetBytes($"{self}")) % NodeDigits) : id;
        var query = new RunningQuery(request, clock, timeout, () => _queries.TryRemove(id, out _), cancel);
        _queries[id] = query;
        return query;
    }

    internal bool Kill(ulong id)
    {
        if (!_queries.TryGetValue(id, out var query))
        {
            return false;
        }

        query.Kill();
        return true;
    }

    internal ResultSeries Show()
    {
        var series = new ResultSeries("", Columns);
        Rows().ForEach(row => series.Add(row));
        return series;
    }

    internal List<Cell[]> Rows() => [.. _queries.ToArray().OrderBy(pair => pair.Key).Select(pair => new[]
    {
        Cell.Of((long)pair.Key), Cell.Of(pair.Value.Request.Text), Cell.Of(pair.Value.Request.Database),
        Cell.Of(Durations.Text((long)clock.GetElapsedTime(pair.Value.StartedAt).TotalMilliseconds * 1_000_000)),
        Cell.Of(pair.Value.Reason is null ? "running" : "killed"),
    })];
}

/// <summary>One of them, until it is disposed of.</summary>
internal sealed class RunningQuery : IDisposable
{
    private readonly CancellationTokenSource _timeout;
    private readonly CancellationTokenSource _kill = new(); // holds nothing, and may be asked for after the end: it is not disposed of
    private readonly CancellationTokenSource _any;
    private readonly Action _end;

    public RunningQuery(QueryRequest request, TimeProvider clock, TimeSpan timeout, Action end, CancellationToken cancel)
    {
        (Request, StartedAt, _end) = (request, clock.GetTimestamp(), end);
        _timeout = new CancellationTokenSource(timeout, clock);
        _any = CancellationTokenSource.CreateLinkedTokenSource(cancel, _timeout.Token, _kill.Token);
    }

    public QueryRequest Request { get; }

    public long StartedAt { get; }

    public CancellationToken Token => _any.Token;

    /// <summary>Why it was stopped, for its client; null if the client itself did it.</summary>
    public string? Reason => _kill.IsCancellationRequested ? "query interrupted" : _timeout.IsCancellationRequested ? "query-timeout limit exceeded" : null;

    public void Kill() => _kill.Cancel();

    public void Dispose()
    {
        _end();
        _any.Dispose();
        _timeout.Dispose();
    }
}
