using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Routing;
using Trefoil.TimeSeries.Gather;
using Trefoil.TimeSeries.Gather.Messages;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Query;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Gather;

/// <summary>Nodes in one process, each with the points of its shards, and a store beside them that has all. What nodes say to each other goes through its bytes.</summary>
internal sealed class AskedCluster : IDisposable
{
    private readonly SortedDictionary<NodeId, AskedStore> _stores = [];
    private readonly ShardRouter _router;

    /// <param name="placement">Which shard a point is in.</param>
    /// <param name="owners">Of each shard: numbers of nodes, the primary first.</param>
    /// <param name="limits">Of each query.</param>
    /// <param name="state">Of each shard; active if it is null.</param>
    /// <param name="prefersSelf">As in a node. Without it, queries go to the primaries.</param>
    public AskedCluster(
        ShardPlacement placement, Func<int, int[]> owners, QueryLimits? limits = null,
        Func<int, ShardState>? state = null, bool prefersSelf = false)
    {
        var random = new Prng(1);
        Nodes = [.. Enumerable.Range(0, 3).Select(_ => NodeId.Draw(random))];
        ShardRouter Router(NodeId self) => new(
            self, placement, ReplicationMode.Quorum, Nodes.Select((node, i) => new ShardNode(node, $"node{i + 1}", new NodeEndpoints("127.0.0.1", RespPort: 1000 + i))),
            Enumerable.Range(0, placement.ShardCount).Select(id => new Shard(
                id, Nodes[owners(id)[0]], new HostPort("127.0.0.1", 1), [.. owners(id)[1..].Select(owner => Nodes[owner])], state?.Invoke(id) ?? ShardState.Active)));
        _router = Router(Nodes[0]);
        foreach (var node in Nodes)
        {
            var router = Router(node);
            Gatherer Gather() => new(
                () => router, () => _stores[node].HasCaughtUp, CutOff.Contains, Open, TimeProvider.System)
            {
                PrefersSelf = prefersSelf,
                Barriers = OneNode.Barriers,
                Running = Gatherer.NewRunning(() => router, TimeProvider.System),
                MayLimitWindows = () => Level >= FeatureLevel.LimitedWindows,
            };
            _stores[node] = new AskedStore(limits, placement: placement, cluster: _ => Gather());
        }

        Whole = new AskedStore(limits);
    }

    public IReadOnlyList<NodeId> Nodes { get; }

    public int Level { get; init; } = FeatureLevel.Newest;

    /// <summary>Has all points.</summary>
    public AskedStore Whole { get; }

    /// <summary>What a node says, for tests that change it.</summary>
    public Func<NodeId, Question, IEnumerable<Part>, IEnumerable<Part>> Said { get; set; } = (_, _, parts) => parts;

    /// <summary>Nodes to which the others' links are broken.</summary>
    public HashSet<NodeId> CutOff { get; } = [];

    public AskedStore this[int node] => _stores[Nodes[node]];

    public void Write(IEnumerable<string> lines)
    {
        var all = lines.ToList();
        Whole.Write(all);
        foreach (var shard in all.GroupBy(line => AskedStore.ShardOf(line, _router.Placement)))
        {
            foreach (var owner in _router.Shards[shard.Key].Owners)
            {
                _stores[owner].Write(shard);
            }
        }
    }

    public void Dispose()
    {
        Whole.Dispose();
        foreach (var store in _stores.Values)
        {
            store.Dispose();
        }
    }

    private LocalParts Open(NodeId node, Question question, Action news, CancellationToken stop) => new(ThroughBytes(Said(node, question, _stores[node].Parts.Answer(question, stop))));

    private static IEnumerable<Part> ThroughBytes(IEnumerable<Part> parts)
    {
        var (writer, reader) = (new PartWriter(), new PartReader());
        foreach (var part in parts)
        {
            if (part is Part.Lost)
            {
                yield return part;
                continue;
            }

            writer.Write(part);
            reader.Add(writer.Written.Span[..(writer.Length / 2)]);
            Assert.Null(reader.Next());
            reader.Add(writer.Written.Span[(writer.Length / 2)..]);
            writer.Clear();
            var read = reader.Next();
            Assert.False(reader.HasFailed);
            yield return read!;
        }
    }
}
