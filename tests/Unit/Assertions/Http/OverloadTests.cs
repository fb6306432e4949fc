using System.Net;
using System.Text;
using Trefoil.Assertions.Http;
using Trefoil.Http;
using Trefoil.Unit.Assertions.Cluster;
using Trefoil.Unit.Sharding.Ranges;
using Xunit;

namespace Trefoil.Unit.Assertions.Http;

public sealed class OverloadTests
{
    private const string Batch = "/v1/assertions:batch";

    [Fact]
    public async Task A_batch_that_the_store_cannot_keep_up_with_is_refused_and_leaves_nothing()
    {
        await using var cluster = await ServedCluster.StartAsync(new RangeCluster(1));
        var (pump, busy) = (cluster.ServiceOf(1).Pump, new TaskCompletionSource());
        var announce = pump.Committed;
        pump.Committed = arrival =>
        {
            announce!(arrival);
            busy.Task.Wait();
        };
        try
        {
            Assert.Equal(HttpStatusCode.OK, (await cluster.AskAsync(1, Batch, Claim("first"))).Status);
            var padding = new string(' ', WriteAdmission.MinBytes / WriteAdmission.MinWrites);
            var batches = Enumerable.Range(0, WriteAdmission.MinWrites + 1)
                .Select(i => cluster.AskAsync(1, Batch, Claim($"s{i}") + padding)).ToList();

            var refused = await Task.WhenAny(batches);
            Assert.Equal(HttpStatusCode.ServiceUnavailable, (await refused).Status);
            Assert.Contains(WriteAdmission.Overloaded, (await refused).Body, StringComparison.Ordinal);

            busy.SetResult();
            var others = await Task.WhenAll(batches.Where(batch => batch != refused));
            Assert.All(others, answer => Assert.Contains("\"status\":201", answer.Body, StringComparison.Ordinal));
            var again = await cluster.AskAsync(1, Batch, Claim($"s{batches.IndexOf(refused)}"));
            Assert.Contains("\"status\":201", again.Body, StringComparison.Ordinal); // and not 200: it is new
        }
        finally
        {
            busy.TrySetResult();
        }
    }

    [Theory]
    [InlineData("""{"subject":"a","signature":"00"}""", 3)]
    [InlineData("""{"subject": "a", "signature": "00"}""", 3)]
    [InlineData("""{"subject":"signatures/a","predicate":"signature","object":{"Text":"\"signature\":"}}""", 1)]
    public void Only_signatures_make_a_batch_weigh_more(string line, int weight)
    {
        var body = string.Join('\n', Enumerable.Repeat(line, 1024 * Environment.ProcessorCount));

        Assert.Equal(weight, BatchRoute.WeightOf(Encoding.UTF8.GetBytes(body)));
    }

    private static string Claim(string subject) =>
        $$"""{"subject":"{{subject}}","predicate":"is","object":{"Text":"here"},"confidence":0.9}""";
}
