using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.Http;
using Trefoil.Primitives;
using Trefoil.Unit.Assertions.Http;
using Trefoil.Unit.Testing;
using Trefoil.Unit.TimeSeries.Http;
using Xunit;

namespace Trefoil.Unit.Node;

/// <summary>Requests for claims and points on a node whose disk hangs.</summary>
public sealed class HungDiskRequestTests
{
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Requests_in_progress_are_closed_and_new_ones_are_refused_until_the_disk_answers()
    {
        await using var store = await ServedStore.StartAsync();
        var (gate, running, ended) = (store.Api.Status.Disk, new Lifetime(), new Lifetime());
        Assert.Null(gate.Enter(running.Context(), out _));
        Assert.Null(gate.Enter(ended.Context(), out var entry));
        await entry.DisposeAsync();

        gate.Shut("the disk hangs");

        await Eventually.True("the request is closed", () => running.IsAborted, Deadline);
        using var refused = await store.Http.GetAsync("/query?q=SHOW+DATABASES", TestContext.Current.CancellationToken);
        Assert.True(refused.Headers.Contains(DiskGate.Header));
        Assert.Equal("503 {\"error\":\"the disk hangs\"}", await store.WriteAsync("m v=1"));
        gate.Open();
        Assert.Equal(("204", false), (await store.WriteAsync("m v=1"), ended.IsAborted));
    }

    [Fact]
    public async Task The_session_token_of_a_response_does_not_wait_for_the_clock_file()
    {
        using var answers = new ManualResetEventSlim(true);
        var (readings, token) = (0, TestContext.Current.CancellationToken);
        using var service = LoneService.Open(TimeProvider.System, () =>
        {
            var reading = Interlocked.Increment(ref readings);
            answers.Wait(2 * Deadline, token);
            return new HybridTime(reading, 0, LoneService.Self);
        });
        answers.Reset();
        var stuck = Task.Run(() => service.AcceptedThroughMs, token);
        await Eventually.True("the clock is read", () => Volatile.Read(ref readings) == 2, Deadline);

        var visible = await Task.Run(() => service.Visible, token).WaitAsync(Deadline, token);

        answers.Set();
        Assert.Equal((1, 1), (visible.PhysicalMs, await stuck));
    }

    private sealed class Lifetime : IHttpRequestLifetimeFeature
    {
        public volatile bool IsAborted;

        public CancellationToken RequestAborted { get; set; }

        public void Abort() => IsAborted = true;

        public DefaultHttpContext Context()
        {
            var context = new DefaultHttpContext();
            context.Features.Set<IHttpRequestLifetimeFeature>(this);
            return context;
        }
    }
}
