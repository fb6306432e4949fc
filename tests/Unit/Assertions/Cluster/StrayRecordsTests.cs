using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Rpc;
using Trefoil.Assertions.Service;
using Trefoil.Primitives;
using Trefoil.Replication.Barriers;
using Trefoil.Replication.Merkle;
using Trefoil.Sharding;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;
using static Trefoil.Unit.Assertions.Cluster.ClusterMapTests;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Assertions.Cluster;

/// <summary>Node 1 has claims of a range that nodes 2 and 3 keep. Its owners are asked in the order 2, 3.</summary>
public sealed class StrayRecordsTests : IDisposable
{
    private readonly AssertionService _here = LoneService.Open(TimeProvider.System, self: Member(1));
    private readonly AssertionService _owner = LoneService.Open(TimeProvider.System, self: Member(3));
    private readonly RangeCluster _cluster = new(3, [2, 3]);
    private readonly ClaimRepair _repair = new(new BarrierRound(new Prng(0)), new Prng(1));
    private readonly SyncSides _sides;
    private readonly SortedSet<int> _refusing = [];
    private readonly List<int> _asked = []; // each node once in a row
    private TimeSpan _now;

    public StrayRecordsTests()
    {
        for (var node = 1; node <= 3; node++)
        {
            _cluster.Cluster.Do(id => new TopologyCommand.UpdateNode(id, Member(node), new NodeEndpoints("127.0.0.1", RpcPort: node), ""));
        }

        foreach (var service in new[] { _here, _owner })
        {
            service.Ranges.Follow(_cluster.Map);
            service.Ranges.Build();
        }

        _sides = new SyncSides(new SyncTurns(Member(1), TimeProvider.System), _here.AnswerAsync, (peer, request, _) =>
        {
            if (_asked.Count == 0 || _asked[^1] != peer.Port)
            {
                _asked.Add(peer.Port);
            }

            return _refusing.Contains(peer.Port) ? Task.FromResult<SyncAnswer>(new SyncAnswer.Refused("not now")) : _owner.AnswerAsync(request);
        });
    }

    public void Dispose()
    {
        _here.Dispose();
        _owner.Dispose();
    }

    [Fact]
    public async Task What_a_node_has_of_others_is_given_to_the_owners_once_and_again_when_there_is_more()
    {
        await _here.Pump.PostAsync([Claim("a", "p", "v", 1)]);
        await GiveAsync();
        Assert.Equal((1, 1), (_owner.Counts.Claims, _here.Counts.Claims));
        Assert.Equal([2, 3], _asked);

        _asked.Clear();
        await GiveAsync();
        Assert.Empty(_asked);

        await _here.Pump.PostAsync([Claim("b", "p", "v", 2)]);
        await GiveAsync();
        Assert.Equal(2, _owner.Counts.Claims);
    }

    /// <summary>It is given, not compared: what the owner has besides is none of this node's.</summary>
    [Fact]
    public async Task Nothing_comes_back()
    {
        await _here.Pump.PostAsync([Claim("a", "p", "v", 1)]);
        await _owner.Pump.PostAsync([Claim("b", "p", "v", 2)]);

        await GiveAsync();

        Assert.Equal((2, 1), (_owner.Counts.Claims, _here.Counts.Claims));
    }

    [Fact]
    public async Task Who_is_dead_is_not_asked_and_who_refuses_is_asked_again()
    {
        await _here.Pump.PostAsync([Claim("a", "p", "v", 1)]);
        _refusing.UnionWith([2, 3]);
        await GiveAsync();
        await GiveAsync(dead: 2);
        Assert.Equal([2, 3], _asked); // 3 was asked in both rounds

        _refusing.Remove(2);
        await GiveAsync();

        Assert.Equal([2, 3, 2], _asked);
        Assert.Equal(1, _owner.Counts.Claims);
    }

    [Fact]
    public async Task Of_its_own_ranges_and_of_what_it_does_not_have_nothing_is_given()
    {
        await GiveAsync();
        await _here.Pump.PostAsync([Claim("a", "p", "v", 1)]);
        _cluster.Move(1, 1, 2, 3);
        _here.Ranges.Follow(_cluster.Map);

        await GiveAsync();

        Assert.Empty(_asked);
    }

    [Theory]
    [InlineData(2, false)]
    [InlineData(3, true)]
    public async Task A_node_answers_only_a_handoff_that_is_for_it(int addressee, bool isAnswered)
    {
        var request = SyncMessages.Write(new SyncRequest.GetSubtree(default, 0, [0]) { Addressee = Member(addressee) });

        using var cluster = SilentCluster.Alone(_owner);
        var calls = new RecordCalls(_owner, cluster.View.Barriers, _ => { });
        var answer = await calls.GetSubtreeAsync(request, CancellationToken.None);

        Assert.Equal(isAnswered, answer.IsOk);
    }

    /// <summary>Runs the handoffs that are due a minute later. Other comparisons find no difference.</summary>
    private async Task GiveAsync(int dead = 0)
    {
        var map = MapOf(_cluster, 1, dead);
        _repair.Follow(map, ClaimRepair.StraysIn(_here.Ranges, map), _now += TimeSpan.FromMinutes(1));
        while (_repair.Begin(_now) is { } due)
        {
            var report = due.Job.Target.IsHandoff
                ? await _sides.CompareAsync(due.Set, due.Peer, CancellationToken.None, givesOnly: true)
                : new SyncReport { IsEqual = true };
            _repair.End(due, report, _now);
        }
    }
}
