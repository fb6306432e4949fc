using Trefoil.Primitives;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>SHOW QUERIES and KILL QUERY over all nodes. One thread, which waits here.</summary>
/// <param name="map">The nodes.</param>
/// <param name="own">This node's queries.</param>
/// <param name="open">Asks another node.</param>
/// <param name="time">The clock.</param>
/// <param name="stop">The statement is not wanted any more.</param>
internal sealed class ClusterQueries(
    ShardRouter map, RunningQueries own, Func<NodeId, Messages.Question, Action, CancellationToken, PartStream> open,
    TimeProvider time, CancellationToken stop)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);

    /// <summary>A node that cannot be asked has one row, with the reason as its status.</summary>
    public ResultSeries Show()
    {
        var series = new ResultSeries("", [.. RunningQueries.Columns, "host"]);
        foreach (var (node, queries, problem) in Ask([.. map.Nodes.OrderBy(HostOf, StringComparer.Ordinal)], null))
        {
            queries.ForEach(query => series.Add([.. query, Cell.Of(HostOf(node))]));
            if (problem is not null)
            {
                series.Add(default, default, default, default, Cell.Of($"unknown: {problem}"), Cell.Of(HostOf(node)));
            }
        }

        return series;
    }

    /// <param name="id">From <see cref="Show"/>.</param>
    /// <param name="host">A node's name, id or address; empty means whichever runs the query.</param>
    /// <exception cref="QueryFailure">No query was killed.</exception>
    public void Kill(ulong id, string host)
    {
        var nodes = map.Nodes.Where(node => host.Length == 0 || Names(node).Contains(host)).ToList();
        if (nodes.Count == 0)
        {
            throw new QueryFailure($"no such host: {host}: SHOW QUERIES lists the hosts");
        }

        var answers = Ask(nodes, kill: null);
        var running = answers.FindAll(answer => answer.Queries.Exists(query => query[0].Unsigned == id));
        if (running.Count > 1)
        {
            throw new QueryFailure($"query id {id} is in use on "
                + $"{string.Join(" and ", running.Select(answer => HostOf(answer.Node)))}: add ON \"host\"");
        }

        answers = running.Count == 1 ? Ask([running[0].Node], id) : answers;
        var problems = string.Concat(answers.Where(answer => answer.Problem is not null)
            .Select(answer => $"; cannot ask {HostOf(answer.Node)}: {answer.Problem}"));
        if (running.Count == 0 || problems.Length > 0)
        {
            throw new QueryFailure((running.Count == 0 ? "no such query id" : "may still run") + $": {id}{problems}");
        }
    }

    /// <summary>Its name, or its address where it is named by its id, as a node without peers is.</summary>
    private static string HostOf(ShardNode node) => node.Name == node.Id.ToString() ? AddressOf(node) : node.Name;

    private static string AddressOf(ShardNode node) => ShardNode.LineProtocolOf(node.Endpoints).ToString();

    private static string[] Names(ShardNode node) =>
        [node.Name, node.Id.ToString(), node.Endpoints.Host, AddressOf(node)];

    /// <summary>Asks all at once, so that silent nodes cost <see cref="Patience"/> only once.</summary>
    private List<(ShardNode Node, List<Cell[]> Queries, string? Problem)> Ask(List<ShardNode> nodes, ulong? kill)
    {
        var question = new Messages.Question
        {
            Queries = new() { Kill = kill ?? 0 },
            Placement = Store.PlacementCodec.Describe(map.Placement),
            EvenIfBehind = true,
        };
        using var news = new ManualResetEventSlim();
        using var late = new CancellationTokenSource(Patience, time);
        using var wake = late.Token.Register(news.Set);
        var streams = nodes.ConvertAll(node =>
            node.Id == map.Self ? new LocalParts([.. PartAnswers.Queries(question.Queries, own), new Part.End()])
            : open(node.Id, question, news.Set, stop));
        try
        {
            return [.. nodes.Zip(streams, (node, stream) =>
            {
                var queries = new List<Cell[]>();
                return (node, queries, Read(stream, queries, news, late.Token));
            })];
        }
        finally
        {
            streams.ForEach(stream => stream.Dispose());
        }
    }

    /// <summary>Reads a node's queries; gives why they are not complete, or null.</summary>
    private string? Read(PartStream stream, List<Cell[]> queries, ManualResetEventSlim news, CancellationToken late)
    {
        while (true)
        {
            news.Reset();
            switch (stream.Next())
            {
                case Part.Rows { Table: { Count: 1 } table } when table.Width == RunningQueries.Columns.Count:
                    queries.Add(table[0].ToArray());
                    break;
                case Part.End:
                    return null;
                case Part.Lost(var reason):
                    return reason;
                case null when late.IsCancellationRequested:
                    return $"no answer in {Patience.TotalSeconds} s";
                case null:
                    news.Wait(stop);
                    break;
                default:
                    return "it runs another version";
            }
        }
    }
}
