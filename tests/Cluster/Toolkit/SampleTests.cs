using System.Globalization;
using Trefoil.Cluster.Docs;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;
using Xunit;

namespace Trefoil.Cluster.Toolkit;

/// <summary>The samples of docs/toolkit.md, as real processes.</summary>
public sealed class SampleTests(ToolkitSamples samples) : IClassFixture<ToolkitSamples>, IDisposable
{
    private List<SampleProcess> _all = [];

    public void Dispose() => _all.ForEach(process => process.Dispose());

    [Theory]
    [InlineData("MemberList/Program.cs")]
    [InlineData("ReplicatedCounter/Program.cs")]
    [InlineData("ReplicatedCounter/Counter.cs")]
    [InlineData("ScheduledJob/Program.cs")]
    [InlineData("SimulatedCounter/Program.cs")]
    public void The_guide_shows_the_samples(string file) => Assert.Contains(
        $"```csharp\n{ExampleTests.Read($"samples/Toolkit/{file}")}```", ExampleTests.Read("toolkit.md"),
        StringComparison.Ordinal);

    [Fact]
    public async Task The_simulation_passes_and_needs_neither_RocksDB_nor_Lua()
    {
        var assembly = samples.AssemblyOf("SimulatedCounter");

        Assert.Equal("passed\n", (await Tool.RunLongAsync("dotnet", assembly)).Ok().Output);
        Assert.DoesNotMatch("(?i)rocksdb|lua|aspnetcore", File.ReadAllText(Path.ChangeExtension(assembly, "deps.json"))
            .Split('\n').Where(line => !line.Contains("sha512", StringComparison.Ordinal)).Aggregate(string.Concat));
    }

    [Fact]
    [Interop]
    public async Task TLS_works_for_a_user_who_has_no_home_directory()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "user namespaces may need root");
        using var certs = await PeerCerts.CreateAsync();
        string[] asStranger = ["unshare", "--map-user=61999", "env", "-u", "HOME"];
        _all = SampleProcess.Many(
            2, [.. asStranger, "dotnet", samples.AssemblyOf("MemberList"), $"--Cluster:CertsDir={certs.Node}"], null);

        _all.ForEach(process => process.Start());

        await _all[0].PrintsAsync($"Joined 127.0.0.1:{_all[1].Port}");
    }

    [Fact]
    public async Task The_member_list_reports_a_kill_and_a_stop()
    {
        Start("MemberList", hasData: false);
        await Task.WhenAll(_all.Select(process => _all[0].PrintsAsync($"Joined 127.0.0.1:{process.Port}")));

        _all[1].Dispose();
        await _all[0].PrintsAsync($"Failed 127.0.0.1:{_all[1].Port}");
        Assert.Equal(0, await _all[2].StopAsync());
        await _all[0].PrintsAsync($"Left 127.0.0.1:{_all[2].Port}");
    }

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task The_counter_is_linearizable_while_each_process_and_then_all_are_killed()
    {
        Start("ReplicatedCounter", hasData: true);
        await using var load = new CounterLoad(_all);
        await load.AwaitAddsAsync(_all);
        for (var round = 0; round < Soak.Times(4, 60); round++)
        {
            var victims = round % 4 == 3 ? _all : [_all[round % 4]];
            victims.ForEach(process => process.Dispose());
            await load.AwaitAddsAsync(_all.Except(victims));
            victims.ForEach(process => process.Start());
            await load.AwaitAddsAsync(_all);
        }

        await load.CheckAsync();
    }

    [Theory]
    [Trait(Soak.Trait, "yes")]
    [InlineData(1)]
    [InlineData(3)]
    public async Task All_processes_are_replaced_under_load_by_starts_and_SIGTERM_alone(int atOnce)
    {
        // The load begins before a process has joined, which is slow on a busy machine.
        string[] command = ["dotnet", samples.AssemblyOf("ReplicatedCounter"), "--Cluster:RequestTimeout=00:00:25"];
        _all = SampleProcess.Many(6, command, $"{samples.Folder}/data");
        var (old, fresh) = (_all[..3], _all[3..]);
        old.ForEach(process => process.Start());
        await using var load = new CounterLoad(_all);
        await load.AwaitAddsAsync(old);

        foreach (var (leaving, coming) in old.Chunk(atOnce).Zip(fresh.Chunk(atOnce)))
        {
            Array.ForEach(coming, process => process.Start());
            await load.AwaitAddsAsync(coming);
            Assert.All(await Task.WhenAll(leaving.Select(each => each.StopAsync())), code => Assert.Equal(0, code));
        }

        await load.AwaitAddsAsync(fresh);
        fresh[0].Dispose();
        await load.AwaitAddsAsync(fresh[1..]);
        await load.CheckAsync();
        Assert.Empty(load.Errors);
        Assert.DoesNotContain(old.SelectMany(each => each.Lines), line => line.Contains("before the hand-over"));
    }

    [Fact]
    public async Task The_job_moves_to_another_process_with_a_higher_token_and_repeats_no_second()
    {
        Start("ScheduledJob", hasData: true);
        var first = await NextRunAsync(after: 0);
        first.At.Dispose();
        var second = await NextRunAsync(Runs().Where(run => run.At == first.At).Max(run => run.Token));
        first.At.Start();
        Assert.Equal(0, await second.At.StopAsync());
        await NextRunAsync(Runs().Where(run => run.At == second.At).Max(run => run.Token));

        var runs = Runs().OrderBy(run => run.Second).ToList();
        Assert.Equal(runs.DistinctBy(run => run.Second), runs);
        Assert.Equal(runs.OrderBy(run => run.Token), runs);
        Assert.All(runs.GroupBy(run => run.Token), same => Assert.Single(same.DistinctBy(run => run.At)));

        async Task<Run> NextRunAsync(long after) => (await Eventually.See(
            "the job", $"a token above {after}", () => Task.FromResult(Runs().Find(run => run.Token > after)),
            run => run is not null, SeededNodes.Deadline))!;
    }

    private List<Run> Runs() =>
    [
        .. from process in _all
           from words in process.Lines.Select(line => line.Split(' '))
           where words is ["report", _, "with", "token", _]
           let second = long.Parse(words[1], CultureInfo.InvariantCulture)
           select new Run(process, second, long.Parse(words[4], CultureInfo.InvariantCulture)),
    ];

    private void Start(string sample, bool hasData)
    {
        _all = SampleProcess.Three(["dotnet", samples.AssemblyOf(sample)], hasData ? $"{samples.Folder}/data" : null);
        _all.ForEach(process => process.Start());
    }

    private sealed record Run(SampleProcess At, long Second, long Token);
}

public sealed class ToolkitSamples() : PackedSamples(
    "Toolkit", "Consensus", "Hosting", "Hosting.Testing", "Primitives", "Security", "Storage.Files",
    "Wire");
