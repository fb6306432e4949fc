using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>kill -9 under load: what was acknowledged is there, every point with its value, and nothing twice.</summary>
public sealed class KillTests(PointNode served) : IClassFixture<PointNode>
{
    private const int Writers = 4;
    private static int MostInRound => Soak.Times(8000, 20_000);

    /// <summary>A test run kills three times, soak a hundred; every third kill is followed by one during the recovery.</summary>
    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task No_acknowledged_point_is_missing_after_kill_9_under_load()
    {
        var random = new Random(20261218);
        var ends = new long[Writers];
        await served.Client.QueryAsync("CREATE DATABASE k");
        for (var round = 0; round < Soak.Times(inTest: 3, inSoak: 100); round++)
        {
            var writers = Enumerable.Range(0, Writers).Select(writer => new PointWriter(served.Client.Port, writer, ends[writer], random.Next())).ToArray();
            await PointWriter.AwaitAsync(writers, random.Next(1, MostInRound));
            Array.ForEach(writers, writer => writer.ExpectKill());
            await served.Node.KillAsync();
            await Task.WhenAll(writers.Select(writer => writer.EndedAsync()));
            if (round % 3 == 2)
            {
                await served.Node.StartAndKillAsync();
            }

            await served.Node.StartAsync();
            foreach (var writer in writers)
            {
                ends[writer.Number] = await writer.CheckAsync(served.Client, $"kill {round}");
            }
        }

        for (var writer = 0; writer < Writers; writer++)
        {
            var row = Assert.Single(await served.Client.RowsAsync($"SELECT count(n), sum(n) FROM load WHERE writer = '{writer}'", "k"));
            Assert.Equal((ends[writer], ends[writer] * (ends[writer] - 1) / 2), (row[1].GetInt64(), row[2].GetInt64()));
        }
    }
}
