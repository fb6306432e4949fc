using Trefoil.Assertions.Cluster;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Assertions.Http;
using Xunit;

namespace Trefoil.Unit.Assertions.Cluster;

public sealed class SyncSidesTests
{
    private static readonly ClusterPeer Peer = new(new NodeId(2, 2), new HostPort("127.0.0.1", 1), new HostPort("127.0.0.1", 2), IsAlive: true, KeepsAssertions: true);
    private static readonly SyncAnswer.Subtree Empty = new(default, 0, [new ulong[16]]);
    private readonly SyncTurns _turns = new(new NodeId(1, 1), TimeProvider.System);

    /// <summary>Else the node that stops meanwhile ends with an exception.</summary>
    [Fact]
    public async Task A_comparison_that_waits_for_a_peer_when_the_node_stops_ends_as_a_failure_that_says_so()
    {
        using var stop = new CancellationTokenSource();
        var sides = new SyncSides(_turns, _ => Task.FromResult<SyncAnswer>(Empty), (_, _, ended) => new TaskCompletionSource<SyncAnswer>().Task.WaitAsync(ended));

        var comparing = sides.CompareAsync(new SetName(1, 1), Peer, stop.Token);
        Assert.False(comparing.IsCompleted);
        await stop.CancelAsync();

        Assert.Equal("this node is stopping", (await comparing).Failure);
    }

    /// <summary>The peer has one record more. Release 0.5.0 must be asked for the list of its leaf first.</summary>
    [Theory]
    [InlineData(5, true)]
    [InlineData(6, false)]
    public async Task Records_are_asked_for_by_sums_only_from_level_6(int level, bool listsLeaves)
    {
        using var here = LoneService.Open(TimeProvider.System);
        using var there = LoneService.Open(TimeProvider.System);
        await there.Pump.PostAsync([Store.StoreWorld.Claim("a", "p", "v", 1)]);
        foreach (var service in new[] { here, there })
        {
            service.Ranges.Follow(Sync.SyncWorld.Map(1, 1));
            service.Ranges.Build();
        }

        List<SyncRequest> asked = [];
        var sides = new SyncSides(_turns, here.AnswerAsync, AskAsync) { Level = () => level };

        var report = await sides.CompareAsync(new SetName(1, 1), Peer, CancellationToken.None);

        Assert.Equal((true, 1), (report.IsEqual, report.RecordsReceived));
        Assert.Equal(listsLeaves, asked.Exists(each => each is SyncRequest.GetSubtree { Level: DigestTree.Levels }));

        Task<SyncAnswer> AskAsync(HostPort peer, SyncRequest request, CancellationToken ended)
        {
            asked.Add(request);
            return there.AnswerAsync(request);
        }
    }

    /// <summary>A later question must never wait: the peer's own first question may be waiting for it.</summary>
    [Fact]
    public async Task Only_the_first_question_of_a_comparison_says_who_begins_it()
    {
        var (asked, late) = (new List<NodeId>(), Task.CompletedTask);
        var sides = new SyncSides(_turns, _ => Task.FromResult<SyncAnswer>(Empty), (_, request, _) =>
        {
            asked.Add(((SyncRequest.GetSubtree)request).Beginner);
            late = _turns.AwaitAsync(new SyncPair(1, Peer.Id), CancellationToken.None);
            Assert.False(late.IsCompleted);
            return Task.FromResult<SyncAnswer>(asked.Count == 1 ? new SyncAnswer.Subtree(new SetDigest(1, 2, 3, 4), 0, Empty.Nodes) : Empty);
        });

        var report = await sides.CompareAsync(new SetName(1, 1), Peer, CancellationToken.None);

        Assert.True(report.IsEqual);
        Assert.Equal([_turns.Self, NodeId.None], asked);
        await late;
    }
}
