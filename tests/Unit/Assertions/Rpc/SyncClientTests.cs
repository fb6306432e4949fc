using Trefoil.Assertions.Model;
using Trefoil.Assertions.Rpc;
using Trefoil.Primitives;
using Trefoil.Replication.Merkle;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Assertions.Sync;
using Trefoil.Unit.Rpc;
using Trefoil.Unit.Testing;
using Trefoil.Wire.Grpc;
using Xunit;
using static Trefoil.Unit.Assertions.Store.StoreWorld;
using Record = Trefoil.Assertions.Records.Record;

namespace Trefoil.Unit.Assertions.Rpc;

/// <summary>Two members and a connection between them.</summary>
public class SyncClientTests
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Records_are_durable_at_a_peer_once_it_has_answered_and_those_it_refuses_are_named()
    {
        using var service = LoneService.Open(new FakeClock());
        using var cluster = SilentCluster.Alone(service);
        var handlers = SyncService.Handlers(service, cluster.View, _ => { });
        await using var world = await RpcWorld.StartAsync(handlers, secret: "s", clientSecret: "s");
        var claim = Claim("drug/aspirin", "treats", "pain", ms: 5);
        var vote = new Record.Vote(claim.Id, AgentKey.Anonymous, 7, new HybridTime(6, 0, LoneService.Self));
        var forged = new Record.Claim(claim.Id, claim.Ingested, Claim("drug/aspirin", "treats", "all", ms: 5).Body);

        var outcome = await new SyncClient(world.Client).StoreAsync(world.Peer, [claim, forged, vote], RpcWorld.Long, Cancellation);

        Assert.Equal(GrpcStatus.Ok, outcome.Status);
        Assert.Equal((2, false), (outcome.Accepted, outcome.IsCopy));
        Assert.Equal((1, InvalidCodes.HashMismatch), (Assert.Single(outcome.Refused).Index, outcome.Refused[0].Code));
        using var reader = service.Read();
        Assert.Equal([claim, vote], reader.RecordsOf(claim.Id));
    }

    [Fact]
    public async Task What_does_not_fit_one_message_goes_in_several()
    {
        using var service = LoneService.Open(new FakeClock());
        using var cluster = SilentCluster.Alone(service);
        var handlers = SyncService.Handlers(service, cluster.View, _ => { });
        await using var world = await RpcWorld.StartAsync(handlers);
        var text = new string('x', 60_000);
        Record[] records = [.. Enumerable.Range(0, 60).Select(i => Claim("a", "p", text + i, ms: i)), Claim("a", "p", "last", ms: 1)];

        var outcome = await new SyncClient(world.Client).StoreAsync(world.Peer, records, RpcWorld.Long, Cancellation);

        Assert.True(outcome.IsCopy, outcome.Status.ToString());
        Assert.Equal((61, 61), (outcome.Accepted, service.Counts.Claims));
    }

    [Fact]
    public async Task A_session_makes_two_members_equal_over_the_wire()
    {
        var map = SyncWorld.Map(1, 1);
        using var here = LoneService.Open(new FakeClock());
        using var there = LoneService.Open(new FakeClock());
        foreach (var (service, first) in new[] { (here, 0), (there, 50) })
        {
            service.Ranges.Follow(map);
            service.Ranges.Build();
            await service.Pump.PostAsync([.. Enumerable.Range(first, 100).Select(i => Claim("a/" + i, "p", "v", ms: i + 1))]);
        }

        using var cluster = SilentCluster.Alone(there);
        var handlers = SyncService.Handlers(there, cluster.View, _ => { });
        await using var world = await RpcWorld.StartAsync(handlers, secret: "s", clientSecret: "s");
        var client = new SyncClient(world.Client);
        var range = map.Ranges.Single();
        var session = new SyncSession(new SetName(range.Id, range.Generation));
        while (session.Next() is { } step)
        {
            session.Handle(step.Side == SyncSide.Remote ? await client.AskAsync(world.Peer, step.Request, RpcWorld.Long, Cancellation) : await here.AnswerAsync(step.Request));
        }

        Assert.Null(session.Report.Failure);
        Assert.Equal((true, 50, 50), (session.Report.IsEqual, session.Report.RecordsSent, session.Report.RecordsReceived));
        Assert.Equal((150, 150), (here.Counts.Claims, there.Counts.Claims));
    }
}
