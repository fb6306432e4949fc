using Trefoil.Cli;
using Trefoil.Cli.Cluster.Printing;
using Trefoil.Sharding;
using Trefoil.Sharding.Ranges;
using Trefoil.Sharding.Routing;
using Trefoil.Unit.Sharding;
using Trefoil.Unit.Testing;
using Xunit;
using static Trefoil.Unit.Sharding.Cluster;

namespace Trefoil.Unit.Cli;

public sealed class ShardMapTests : IDisposable
{
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task A_good_file_is_shown_as_the_map_that_it_describes()
    {
        var (exitCode, output, error) = await CheckAsync(ClusterFileTests.Sample);

        Assert.Equal((0, ""), (exitCode, error));
        Golden.Check("Cli", "ts-config-check", output);
    }

    [Fact]
    public async Task A_bad_file_is_refused_with_every_error()
    {
        var text = ClusterFileTests.Sample.Replace("factor = 2", "factor = 3", StringComparison.Ordinal).Replace("14, 15]", "14, 16]", StringComparison.Ordinal);
        var (exitCode, output, error) = await CheckAsync(text);

        Assert.Equal((2, ""), (exitCode, output));
        Golden.Check("Cli", "ts-config-check-errors", error);
    }

    [Fact]
    public void Owners_that_catch_up_and_shards_without_any_are_told()
    {
        var cluster = Sharding.Cluster.Of(4);
        foreach (var number in new[] { 1, 2, 3, 4 })
        {
            cluster.Do(id => new TopologyCommand.KeepRanges(id, RangeKind.TimeSeries, Member(number), true));
        }

        cluster.Do(id => new TopologyCommand.DefineTimeSeries(id, new ShardingStrategy.BySeries(), [[Member(1), Member(2)], [Member(1), Member(2)], [Member(4)], [Member(3)]]));
        var range = cluster.Topology.TimeSeries.Of(3)[0];
        cluster.Do(id => new TopologyCommand.MoveRange(id, range.Id, range.Generation, [Member(1), Member(3)]));
        cluster.Remove(4);

        Golden.Check("Cli", "ts-shards", ShardMapText.Of(ShardRouter.Of(cluster.Topology, Member(1))!, isRunning: true));
    }

    private async Task<(int ExitCode, string Output, string Error)> CheckAsync(string text)
    {
        await File.WriteAllTextAsync(_file, text, TestContext.Current.CancellationToken);
        using var output = new StringWriter { NewLine = "\n" };
        using var error = new StringWriter { NewLine = "\n" };
        var exitCode = await CommandLine.RunAsync(["ts", "config", "check", _file], output, error);
        return (exitCode, output.ToString().Replace(_file, "cluster.toml", StringComparison.Ordinal), error.ToString().Replace(_file, "cluster.toml", StringComparison.Ordinal));
    }
}
