using System.Globalization;
using System.Text.RegularExpressions;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Toolkit;
using Xunit;

namespace Trefoil.Cluster.Native;

/// <summary>docs/samples/Native is compiled from the packages without a trim or AOT warning, and works.</summary>
[Interop]
public sealed class NativeApplicationTests(NativeSample sample) : IClassFixture<NativeSample>, IDisposable
{
    private List<SampleProcess> _all = [];

    public void Dispose() => _all.ForEach(process => process.Dispose());

    [Fact]
    public async Task The_toolkit_elects_leaders_that_use_both_clients()
    {
        Assert.False(File.Exists(sample.Program + ".dll"));
        using var server = new SeededNodes("start", 1, seeds: 0);
        await SeededNodes.StartAsync(server.All);
        await server.SettledAsync();
        _all = SampleProcess.Three(
            [sample.Program, $"--RespPort={server[0].Port}", $"--Api={server[0].Api}"], $"{sample.Folder}/data");
        _all.ForEach(process => process.Start());

        var first = await NextLeaderAsync(after: 0);
        first.Dispose();

        Assert.NotSame(first, await NextLeaderAsync(after: LastNumberOf(first)));
    }

    [Theory]
    [InlineData("--Cluster:Seed=a", "'Seed'")]
    [InlineData("--Cluster:Voters=many", "Cluster:Voters")]
    public async Task A_wrong_setting_stops_the_start_and_is_named(string setting, string named)
    {
        var result = await Tool.RunAsync(sample.Program, $"--Cluster:Port={Ports.Take(2)}", setting);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(named, result.Error, StringComparison.Ordinal);
    }

    /// <summary>The last number that it has read back through both clients, or 0.</summary>
    private static int LastNumberOf(SampleProcess process) =>
        Regex.Matches(string.Join('\n', process.Lines), @"leader (\d+): the key is \1 and the claim is \1")
            .Select(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)).LastOrDefault();

    private async Task<SampleProcess> NextLeaderAsync(int after)
    {
        await Eventually.See(
            "the service", $"a leader after number {after}",
            () => Task.FromResult(string.Join('\n', _all.SelectMany(process => process.Lines))),
            _ => _all.Max(LastNumberOf) > after, SeededNodes.Deadline);
        return _all.MaxBy(LastNumberOf)!;
    }
}

public sealed class NativeSample() : PackedSamples(
    "Native", "Claims", "Client", "Consensus", "Hosting", "Primitives", "Security", "Sharding",
    "Storage.Files", "Wire")
{
    public string Program => $"{Folder}/NativeService/out/NativeService";

    protected override string[] BuildVerb => ["publish", "-p:PublishDir=out", "-p:UseAppHost=true", "-p:DebugType=none"];
}
