using System.Text;
using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Query;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Store;
using Trefoil.Wire.LineProtocol;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Http;

public sealed class OverloadTests
{
    [Fact]
    public async Task Writes_that_the_store_cannot_keep_up_with_are_refused_unread_and_leave_nothing()
    {
        using var world = SeriesWorld.Open();
        var clock = new FakeClock();
        using var service = new TimeSeriesService(
            world.Store, () => SeriesWorld.At(1), clock, new QueryLimits(), failure => throw failure);
        var route = new WriteRoute(service, null, new ApiMetrics(), new PortLimits());
        var busy = new TaskCompletionSource();
        var held = service.Pump.RunAsync(_ => Block(busy.Task));
        try
        {
            var text = $"begun s=\"{new string('x', WriteAdmission.MinBytes / WriteAdmission.MinWrites)}\" 1";
            var begun = Enumerable.Range(0, WriteAdmission.MinWrites).Select(_ => WriteAsync(Body(text))).ToList();
            var waiting = WriteAsync(Body("waiting v=1 1"));
            clock.Advance(WriteAdmission.OverloadWait);

            var late = Body("late v=1 1");
            Assert.Equal(new Refusal(503, WriteAdmission.Overloaded), await WriteAsync(late));
            Assert.Equal(0, late.Position);
            clock.Advance(WriteAdmission.LongestWait);
            Assert.Equal(new Refusal(503, WriteAdmission.Overloaded), await waiting);

            busy.SetResult();
            Assert.All(await Task.WhenAll(begun), Assert.Null);
        }
        finally
        {
            busy.TrySetResult();
            await held;
        }

        Assert.Null(await WriteAsync(Body("retried v=1 1")));
        using var reader = world.Store.Read();
        var policy = world.Store.Find(SeriesWorld.Database, "", out _)!;
        Assert.Equal(["begun", "retried"], reader.Measurements(policy).Select(each => each.Name).Order());

        Task<Refusal?> WriteAsync(Stream body) => route.WriteAsync(
            new DefaultHttpContext { Request = { Body = body } },
            new WriteTarget(SeriesWorld.Database, "", TimePrecision.Nanoseconds));
    }

    private static MemoryStream Body(string text) => new(Encoding.ASCII.GetBytes(text));

    private static Task Block(Task until)
    {
        until.Wait();
        return until;
    }
}
