using Trefoil.Primitives;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;

namespace Trefoil.Assertions.Cluster;

/// <summary>A member as the others reach it.</summary>
/// <param name="Id">The node.</param>
/// <param name="Api">Its HTTP port.</param>
/// <param name="Rpc">Its port between nodes.</param>
/// <param name="IsAlive">It was not found dead.</param>
/// <param name="KeepsAssertions">It has a store for them.</param>
internal sealed record ClusterPeer(NodeId Id, HostPort Api, HostPort Rpc, bool IsAlive, bool KeepsAssertions);

/// <summary>Who keeps what and who is there, as this node sees it at one moment. Immutable: a request looks at one map from its beginning to its end.</summary>
internal sealed class ClusterMap
{
    private readonly Dictionary<NodeId, ClusterPeer> _peers; // looked up, never walked
    private readonly bool _hasCaughtUp;

    /// <summary>A view of a topology.</summary>
    /// <param name="self">This node.</param>
    /// <param name="topology">What was agreed on.</param>
    /// <param name="isAlive">What membership thinks of another node.</param>
    /// <param name="answersAlone">False while this node lacks what was written in its absence: others are asked first.</param>
    public ClusterMap(NodeId self, Topology topology, Func<NodeId, bool> isAlive, bool answersAlone)
        : this(self, topology, topology.Ranges, PeersOf(self, topology, isAlive), answersAlone)
    {
    }

    private ClusterMap(NodeId self, Topology topology, MetaRange ranges, IReadOnlyList<ClusterPeer> peers, bool answersAlone)
    {
        (Self, Topology, Ranges, Peers, _hasCaughtUp) = (self, topology, ranges, peers, answersAlone);
        _peers = Peers.ToDictionary(peer => peer.Id);
        IsAlone = Ranges.Ranges.All(range => range.Owners.All(owner => owner.Node == self));
        Ownership = Ownership.Of(topology, RangeKind.Assertions, self, ranges);
        MinCopies = topology.MinCopies(RangeKind.Assertions);
        AnswersAlone = answersAlone || IsAlone;
        ServesAll = Ranges.Ranges.All(Answers);
        var owned = Ranges.Ranges.Where(range => range.Owners.Count > 0).ToList();
        OwnsAll = owned.TrueForAll(range => range.IsOwnedBy(self));
        IsSpread = !OwnsAll || peers.Any(peer => peer.KeepsAssertions && owned.Exists(range => !range.IsOwnedBy(peer.Id)));
        foreach (var range in Ranges.Ranges)
        {
            RangesVersion = Math.Max(RangesVersion, range.Generation);
        }
    }

    /// <summary>This node.</summary>
    public NodeId Self { get; }

    /// <summary>What was agreed on, as far as this node has heard.</summary>
    public Topology Topology { get; }

    /// <summary>The newest change of any range: two nodes with the same one have the same ranges.</summary>
    public ulong RangesVersion { get; }

    /// <summary>Who keeps which subjects; without a shard on a node that keeps all there is. May be newer than the topology's: see <see cref="With"/>.</summary>
    public MetaRange Ranges { get; }

    /// <summary>All other members, by id.</summary>
    public IReadOnlyList<ClusterPeer> Peers { get; }

    /// <summary>Nobody else keeps anything: every request is this node's own affair.</summary>
    public bool IsAlone { get; }

    /// <summary>This node has what its ranges have; false for seconds after a start or a pause, until it has caught up.</summary>
    public bool AnswersAlone { get; private set; }

    /// <summary>This node answers for every subject there is.</summary>
    public bool ServesAll { get; private set; }

    /// <summary>Every write comes to this node, although it may still be catching up.</summary>
    internal bool OwnsAll { get; }

    /// <summary>Some node that keeps assertions does not own all ranges.</summary>
    internal bool IsSpread { get; }

    /// <summary>The fewest copies on which a write is acknowledged, whatever level it asks for.</summary>
    internal int MinCopies { get; }

    /// <summary>A write needs two copies, and no other node that stores claims is up.</summary>
    internal bool LacksSecondCopy =>
        MinCopies > 1 && !Peers.Any(peer => peer is { IsAlive: true, KeepsAssertions: true });

    internal Ownership Ownership { get; }

    /// <summary>
    /// The only nodes that may answer one request, because they have passed its read barrier; null for all.
    /// </summary>
    internal IReadOnlyList<NodeId>? Readers { get; private set; }

    internal bool MayRead(NodeId node) => Readers?.Contains(node) != false;

    /// <summary>A copy of this map with these <see cref="Readers"/>.</summary>
    internal ClusterMap ReadingFrom(IReadOnlyList<NodeId> readers)
    {
        var copy = (ClusterMap)MemberwiseClone();
        copy.Readers = readers;
        copy.AnswersAlone &= copy.MayRead(Self);
        copy.ServesAll &= copy.MayRead(Self);
        return copy;
    }

    /// <summary>This map with ranges that another member knows to have changed.</summary>
    /// <param name="news">All that changed since <see cref="RangesVersion"/>, as that member knows them.</param>
    public ClusterMap With(IReadOnlyList<RangeDescriptor> news)
    {
        var ranges = Ranges;
        foreach (var range in news.Where(range => range.Shard < ranges.ShardCount))
        {
            ranges = ranges.Merge(range);
        }

        return ReferenceEquals(ranges, Ranges) ? this : new ClusterMap(Self, Topology, ranges, Peers, _hasCaughtUp);
    }

    /// <summary>Another member; null if there is none of this id.</summary>
    public ClusterPeer? Find(NodeId id) => _peers.GetValueOrDefault(id);

    /// <summary>The range of a subject; null where nobody shares any.</summary>
    public RangeDescriptor? RangeOf(ReadOnlySpan<byte> subject) => Ranges.Find(subject);

    /// <summary>The owners that serve a range. A range without owners is stored on this node alone.</summary>
    public IReadOnlyList<NodeId> ServingOwners(RangeDescriptor? range) => range is { Owners.Count: > 0 }
        ? [.. range.Owners.Where(owner => owner.IsServing).Select(owner => owner.Node)]
        : [Self];

    /// <summary>Whether this node answers for a range without asking anybody.</summary>
    public bool Answers(RangeDescriptor? range) => range is null || range.Owners.Count == 0 || (AnswersAlone && range.IsServedBy(Self));

    /// <summary>Who can answer for a range: living owners that serve it, then those thought dead, which may not be. Ranges begin with different ones.</summary>
    public IReadOnlyList<ClusterPeer> OwnersOf(RangeDescriptor range)
    {
        var (living, others) = (new List<ClusterPeer>(range.Owners.Count), new List<ClusterPeer>());
        for (var place = 0; place < range.Owners.Count; place++)
        {
            var owner = range.Preferred(place);
            if (owner.IsServing && MayRead(owner.Node) && Find(owner.Node) is { } peer)
            {
                (peer.IsAlive ? living : others).Add(peer);
            }
        }

        living.AddRange(others);
        return living;
    }

    private static IReadOnlyList<ClusterPeer> PeersOf(NodeId self, Topology topology, Func<NodeId, bool> isAlive)
    {
        var endpointsOf = topology.Endpoints();
        return
        [
            .. from node in topology.Machines
               where node.Id != self
               let at = endpointsOf(node)
               select new ClusterPeer(
                   node.Id, new HostPort(at.Host, at.ApiPort), new HostPort(at.Host, at.RpcPort), isAlive(node.Id),
                   node.KeepsAssertions),
        ];
    }
}
