using Trefoil.Cluster.Harness;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Cluster;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

internal static class ManyDeletions
{
    /// <summary>Makes more than the 10 000 deletions that a node keeps: each statement drops 200 measurements.</summary>
    /// <param name="post">Posts a body to a target on the line protocol port, and returns the answer's body.</param>
    public static async Task MakeAsync(Func<string, string, Task<string>> post)
    {
        var points = string.Concat(Enumerable.Range(0, 200).Select(n => $"m{n} v=1 1\n"));
        foreach (var database in Enumerable.Range(0, 52).Select(n => $"filler{n}"))
        {
            Assert.DoesNotContain("error", await post($"/query?q=CREATE+DATABASE+{database}", ""));
            Assert.Equal("", await post($"/write?db={database}", points));
            Assert.DoesNotContain("error", await post($"/query?db={database}&q=DELETE+FROM+/m/", ""));
        }
    }

    public static async Task AwaitForgottenAsync(HostPort node)
    {
        using var calls = OutsideCalls.NewClient();
        var remembered = await CountRecordsAsync();
        Assert.True(remembered > 10_400);
        await Eventually.See(
            "the schema", "fewer deletions", CountRecordsAsync, count => count < remembered, TimeSpan.FromMinutes(5));

        async Task<ulong?> CountRecordsAsync() => (await calls.CallAsync(
            node, PointMethods.GetSchemaDigests, new() { Nodes = { 0 } }, TestCluster.DefaultDeadline,
            CancellationToken.None)).Message?.RecordCount;
    }
}
