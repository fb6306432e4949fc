using System.Net;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

/// <summary>A batch of claims takes what it holds from the node's working memory.</summary>
[Collection(nameof(Exclusive))] // It measures the heap.
public sealed class BatchMemoryTests
{
    private const string Batch = "/v1/assertions:batch";

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(30);
    private static readonly string Text = new('x', 30_000);

    [Theory]
    [InlineData(4000, 1)]
    [InlineData(100, 30_000)]
    public async Task A_batch_that_waits_for_the_store_holds_no_more_than_is_counted(int lines, int textLength)
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1));
        var (service, goOn) = (cluster.ServiceOf(1), new TaskCompletionSource());
        var (body, announce) = (Claims(lines, textLength), service.Pump.Committed);
        service.Pump.Committed = arrival =>
        {
            announce!(arrival);
            goOn.Task.Wait(Deadline);
        };
        await cluster.AskAsync(1, Batch, Claims(1, 2));
        var before = GC.GetTotalMemory(forceFullCollection: true);

        var batch = cluster.AskAsync(1, Batch, body);
        await Eventually.True("it waits", () => service.Pump.WaitingRecords >= lines, Deadline);
        var (heap, counted) = (GC.GetTotalMemory(forceFullCollection: true) - before, service.Host.Memory.All.Taken);
        goOn.SetResult();

        // The client and the port each have the body too.
        Assert.InRange(heap - (2 * body.Length), long.MinValue, counted);
        Assert.Equal(HttpStatusCode.OK, (await batch).Status);
        await Eventually.True("all is given back", () => service.Host.Memory.All.Taken == 0, Deadline);
    }

    private static string Claims(int lines, int textLength) => string.Join('\n', Enumerable.Range(0, lines).Select(n =>
        $$"""{"subject":"s{{n}}","predicate":"is","object":{"Text":"{{Text[..textLength]}}"},"confidence":1}"""));
}
