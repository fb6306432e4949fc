using System.Text;
using Google.Protobuf;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Replication.Hints;
using Trefoil.Replication.Quorums;
using Trefoil.Security;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Cluster.Messages;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Cluster;
using Trefoil.Unit.TimeSeries.Query;
using Trefoil.Unit.TimeSeries.Store;
using Trefoil.Wire.LineProtocol;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

public sealed class OverloadTests
{
    [Fact]
    public async Task Writes_that_the_store_cannot_keep_up_with_are_refused_unread_and_leave_nothing()
    {
        using var world = SeriesWorld.Open(OneNode.Placement);
        var clock = new FakeClock();
        using var service = new TimeSeriesService(
            world.Store, new FakePointHost(), () => SeriesWorld.At(1), clock, new QueryLimits(),
            failure => throw failure, OneNode.Links(TimeProvider.System));
        var route = new WriteRoute(
            service, OneNode.Coordinator(service, () => SeriesWorld.At(1)), new ApiMetrics(), new PortLimits());
        using var held = await HeldPump.BeginAsync(service.Pump);
        var text = $"begun s=\"{new string('x', WriteAdmission.MinBytes / WriteAdmission.MinWrites)}\" 1";
        var begun = Enumerable.Range(0, WriteAdmission.MinWrites).Select(_ => WriteAsync(Body(text))).ToList();
        var waiting = WriteAsync(Body("waiting v=1 1"));
        clock.Advance(WriteAdmission.OverloadWait);

        var late = Body("late v=1 1");
        Assert.Equal(new Refusal(503, WriteAdmission.Overloaded), await WriteAsync(late));
        Assert.Equal(0, late.Position);
        clock.Advance(WriteAdmission.LongestWait);
        Assert.Equal(new Refusal(503, WriteAdmission.Overloaded), await waiting);

        held.Dispose();
        Assert.All(await Task.WhenAll(begun), Assert.Null);

        Assert.Null(await WriteAsync(Body("retried v=1 1")));
        using var reader = world.Store.Read();
        var policy = world.Store.Find(SeriesWorld.Database, "", out _)!;
        Assert.Equal(["begun", "retried"], reader.Measurements(policy).Select(each => each.Name).Order());

        Task<Refusal?> WriteAsync(Stream body) => route.WriteAsync(
            new DefaultHttpContext { Request = { Body = body } },
            new WriteTarget(SeriesWorld.Database, "", TimePrecision.Nanoseconds));
    }

    [Fact]
    public async Task Writes_wait_for_the_coordinators_own_store_although_its_peers_are_a_quorum()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3);
        var service = cluster.Service(0);
        var route = new WriteRoute(service, cluster.Coordinator(0), new ApiMetrics(), new PortLimits());
        await cluster.WriteAsync(0, Consistency.All, "m v=1 1");
        using var held = await HeldPump.BeginAsync(service.Pump);
        var padding = new string('x', WriteAdmission.MinBytes / WriteAdmission.MinWrites);
        for (var i = 0; i < WriteAdmission.MinWrites; i++)
        {
            Assert.Null(await WriteAsync($"m v=2 {i}\n#{padding}"));
        }

        Assert.Equal(new Refusal(503, WriteAdmission.Overloaded), await WriteAsync("m v=3 9"));
        held.Dispose();

        Assert.Null(await WriteAsync("m v=3 9"));

        Task<Refusal?> WriteAsync(string text) => route.WriteAsync(
            new DefaultHttpContext { Request = { Body = Body(text) } },
            new WriteTarget(SeriesWorld.Database, "", TimePrecision.Nanoseconds));
    }

    [Fact]
    public async Task Small_writes_count_with_their_buffers_while_they_wait_for_a_slow_owner()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3);
        await cluster.WriteAsync(0, Consistency.All, "m v=1 1");
        using var world = new SeriesWorld();
        using var held = await HeldPump.BeginAsync(cluster.Service(0).Pump);
        var (batch, writes) = (world.Batch("m v=1 1"), new List<PendingWrite>());
        for (var round = 0; round < 20; round++)
        {
            writes.AddRange(Enumerable.Range(0, 500).Select(_ => cluster.Coordinator(0).Write(
                SeriesWorld.Database, "", batch, null, TimeSpan.FromSeconds(20))));
            Assert.All(await Task.WhenAll(writes.Select(write => write.Done)), IsStored);
        }

        Assert.InRange(writes.Count(write => !write.StoredHere.IsCompleted), 1000, 9000);

        static void IsStored(WriteResult result) => Assert.IsType<WriteResult.Stored>(result);
    }

    [Fact]
    public async Task A_parcel_of_many_small_hints_does_not_fill_the_write_queue()
    {
        using var world = SeriesWorld.Open();
        using var service = new TimeSeriesService(
            world.Store, new FakePointHost(), () => SeriesWorld.At(1), new FakeClock(), new QueryLimits(),
            failure => throw failure, OneNode.Links(TimeProvider.System));
        var write = PointMessages.Write(SeriesWorld.Database, "", 1, world.Batch("m v=1 1"));
        var writes = Enumerable.Repeat(write, new HintLimits().BatchBytes / write.CalculateSize()).ToList();
        using var held = await HeldPump.BeginAsync(service.Pump);

        var delivered = new PointCalls(service, _ => { }).StoreAsync(
            new() { Placement = PlacementCodec.Describe(null), Writes = { writes } }, CancellationToken.None);
        var redirected = PointHintRoutes.StoreHereAsync(service.Pump, [.. writes.Select(each => each.ToByteArray())]);
        held.Dispose();

        Assert.Equal(writes.Count, (await delivered).Message!.Outcomes.Count(each => each.Status == PointStatus.Stored));
        Assert.True(await redirected);
    }

    [Fact]
    public async Task A_query_that_finds_no_place_in_time_is_refused_and_not_executed()
    {
        using var world = SeriesWorld.Open();
        var clock = new FakeClock();
        using var service = new TimeSeriesService(
            world.Store, new FakePointHost(), () => SeriesWorld.At(1), clock, new QueryLimits(),
            failure => throw failure, OneNode.Links(TimeProvider.System));
        using var route = new QueryRoute(service, maxAtOnce: 1, CancellationToken.None);
        using var held = await HeldPump.BeginAsync(service.Pump);
        var running = AskAsync("CREATE DATABASE first");
        var waiting = AskAsync("CREATE DATABASE second");
        clock.Advance(QueryRoute.LongestWait);
        Assert.Equal(
            QueryRoute.Overloaded,
            await waiting.WaitAsync(TimeSpan.FromSeconds(30), TestContext.Current.CancellationToken));
        held.Dispose();

        Assert.Null(await running);
        Assert.Null(await AskAsync("CREATE DATABASE third"));
        using var reader = world.Store.Read();
        Assert.Equal(["first", "third"], reader.Databases.Select(each => each.Name).Except([SeriesWorld.Database]));

        Task<Refusal?> AskAsync(string text)
        {
            var (context, access) = (new DefaultHttpContext(), AccessControl.Open(clock));
            var identity = new RequestIdentity(context, RouteRule.Unknown, access) { Caller = access.Anonymous };
            return route.ChangeAsync(context, identity, AskedStore.Parse(text)[0], database: "");
        }
    }

    private static MemoryStream Body(string text) => new(Encoding.ASCII.GetBytes(text));
}
