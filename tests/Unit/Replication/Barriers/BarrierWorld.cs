using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Sharding.Ranges;
using Trefoil.Unit.Sharding.Ranges;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Replication.Barriers;

/// <summary>The barriers of four nodes. Nodes 1 to 3 own range 1, and have compared it with each other.</summary>
internal sealed class BarrierWorld
{
    public const int Capacity = 4;

    private readonly Dictionary<int, BarrierRound> _rounds = [];
    private readonly Prng _random = new(1);
    private TimeSpan _now;

    public BarrierWorld()
    {
        Array.ForEach([1, 2, 3, 4], Restart);
        Array.ForEach([1, 2, 3], Repair);
    }

    public RangeCluster Cluster { get; } = new(4, [1, 2, 3]);

    /// <summary>Polls to and from these nodes fail.</summary>
    public HashSet<int> Down { get; } = [];

    public BarrierRound this[int node] => _rounds[node];

    public void Restart(int node)
    {
        _rounds[node] = new(_random.Fork(), Capacity);
        Learn(node);
    }

    /// <summary>These nodes get the newest map.</summary>
    public void Learn(params int[] nodes) => Array.ForEach(
        nodes, node => this[node].Follow(new(Member(node), Cluster.Map.Ranges), _now));

    /// <summary>A write that is meant for all owners reaches these.</summary>
    public WriteTag Write(params int[] nodes)
    {
        var map = this[nodes[0]].Map;
        var tag = this[nodes[0]].NewTag(map, [.. map.Ranges[0].Owners.Select(owner => owner.Node)]);
        Array.ForEach(nodes, node => this[node].Stored(tag));
        return tag;
    }

    /// <summary>Runs the comparisons that a node's cursors ask for.</summary>
    public void Repair(int node)
    {
        Run(BarrierTimes.Overdue + BarrierTimes.IdlePoll);
        var round = this[node];
        foreach (var peer in _rounds.Keys.Select(Member).Where(peer => round.SetsToCompare(peer).Any()))
        {
            round.Compared(peer, round.MarkOf(peer), round.Map.Owned, hasCommonSet: false);
        }

        Run(BarrierTimes.Hedge);
    }

    /// <summary>Begins a barrier for all ranges. Its result is added to the list.</summary>
    public List<BarrierResult> BeginRead(int node)
    {
        List<BarrierResult> result = [];
        this[node].Follow(this[node].Map, _now);
        this[node].Begin(new(Member(node), [.. this[node].Map.Ranges.Select(RangeVersion.Of)], BarrierTimes.Hedge), result);
        return result;
    }

    public bool Passes(int node)
    {
        var result = BeginRead(node);
        Run(2 * BarrierTimes.Hedge);
        return result.Single().Passed.Count == this[node].Map.Ranges.Count;
    }

    public void Run(TimeSpan duration)
    {
        for (var end = _now + duration; _now < end; _now += BarrierTimes.Retry)
        {
            foreach (var node in _rounds.Keys)
            {
                Step(node).ForEach(each => this[node].Polled(each.Poll, each.Page, hasTimedOut: false));
            }
        }
    }

    /// <summary>
    /// Releases a node's reads, and returns its new polls with their answers, which are not delivered yet.
    /// </summary>
    public List<(BarrierEffect.Poll Poll, JournalPage? Page)> Step(int node)
    {
        List<BarrierEffect> effects = [];
        this[node].Follow(this[node].Map, _now);
        this[node].TakeEffects(effects);
        foreach (var (token, result) in effects.OfType<BarrierEffect.Release>())
        {
            ((List<BarrierResult>)token).Add(result);
        }

        return
        [
            .. from poll in effects.OfType<BarrierEffect.Poll>()
               let peer = _rounds.Keys.Single(each => Member(each) == poll.Peer)
               select (poll, Down.Overlaps([node, peer]) ? null : this[peer].Answer(poll.Request)),
        ];
    }
}
