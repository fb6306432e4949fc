using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Compatibility;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Cluster.Security;
using Trefoil.Cluster.Standby;
using Xunit;
using static Trefoil.Cluster.Everything.SiteFaults;

namespace Trefoil.Cluster.Everything;

/// <summary>A secured cluster has all kinds of work, an archiver and a standby, and one fault after the other.</summary>
/// <remarks>It begins on the last release. The soak runs it for an hour, and then also judges the resources.</remarks>
[Interop]
[Trait(Soak.Trait, "yes")]
[Collection(FaultLane.Name)]
public sealed class EverythingTests(ITestOutputHelper output)
{
    private const string Password = "one password for both sites";
    private const int RoundsPerBackup = 3;

    /// <summary>This fault excuses no failure, because the clients use the other site.</summary>
    private const string StandbyKill = "kill in the standby";

    private static readonly TimeSpan SamplePause = TimeSpan.FromSeconds(5);

    private readonly Random _random = new(Soak.Seed);
    private readonly Verdicts _verdicts = new();
    private readonly ResourceWatch _resources = new();

    private static int Rounds => Soak.Times(1, 21);

    private static TimeSpan Outage => TimeSpan.FromSeconds(Soak.Times(1, 20));

    private static TimeSpan Calm => TimeSpan.FromSeconds(Soak.Times(2, 145));

    [Fact]
    public async Task Every_answer_is_right_and_the_resources_follow_the_live_data()
    {
        var release = Release.LastBuilt();
        using var certs = await PeerCerts.CreateAsync();
        await using var west = new Region(await Site.StartSecuredAsync(certs, Password, Tool.Trefoil));
        await using var east = new Region(await Site.StartSecuredAsync(certs, Password, release.Program));
        var client = new JudgedClient(east.Site, _verdicts);
        await using var work = new Workload(client, certs, Soak.Seed);
        try
        {
            await work.StartAsync();
            await UpgradeAsync(client);
            work.StartErasing();
            await StartStandbyAsync(east, west);
            await RunRoundsAsync(east, west);
            await SwitchOverAsync(client, east, west);
            await work.FinishAsync();
            await east.CaughtUpAsync();
            await east.AssertEqualsAsync(west);
        }
        finally
        {
            output.WriteLine($"{_verdicts}\n{_resources}");
        }

        Assert.DoesNotContain(east.Site.Running.Concat(west.Site.Running), node => node.HasExited);
        _verdicts.AssertAllRight();
    }

    private static async Task StartStandbyAsync(Region east, Region west)
    {
        await File.WriteAllTextAsync(east.PathOf("key"), new string('7', 64));
        east.Options = west.Options = ["--key-file", east.PathOf("key")];
        east.Archive();
        await west.Follow(east).SaysAsync("Following");
    }

    /// <summary>A fault lasts until the clusters have settled again.</summary>
    private static async Task RunAsync(string name, Site[] sites, Func<Task> fault)
    {
        Verdicts.Log($"seed {Soak.Seed}: {name}");
        await fault();
        await Task.WhenAll(sites.Select(site => site.SettleAsync()));
        Verdicts.Log("settled");
    }

    private async Task UpgradeAsync(JudgedClient client)
    {
        await PassAsync(Outage);
        foreach (var node in client.Site.Running.ToList())
        {
            await BreakAsync($"upgrade of node {node.Port}", [client.Site], async () =>
            {
                await node.StopAsync();
                node.Program = Tool.Trefoil;
                await SeededNodes.StartAsync(node);
            });
        }

        await BreakAsync(
            "new feature level", [client.Site], async () => (await client.TrefoilAsync("cluster", "upgrade")).Ok());
    }

    /// <summary>The archiver and the follower are killed first, so that their successors can be watched.</summary>
    private async Task RunRoundsAsync(Region east, Region west)
    {
        await west.CaughtUpAsync();
        Watch("archiver", east.Archive().Pid);
        Watch("follower", west.Follow(east).Pid);
        Watch("active node", east.Site.Running.First().Pid, east.Site.Running.First().Data);
        Watch("standby node", west.Site.Running.First().Pid, west.Site.Running.First().Data);
        _resources.Folder("repository", east.Location);
        foreach (var (round, (name, fault)) in Faults(east.Site, west.Site).Take(Rounds).Index())
        {
            Site[] sites = [east.Site, west.Site];
            await (name == StandbyKill ? RunAsync(name, sites, fault) : BreakAsync(name, sites, fault));
            await west.CaughtUpAsync();
            if (round % RoundsPerBackup == 0)
            {
                (await east.BackupAsync("create")).Ok();
                (await east.BackupAsync("prune", "--keep", "1")).Ok();
            }

            for (var left = Calm; left > TimeSpan.Zero; left -= SamplePause)
            {
                await PassAsync(left < SamplePause ? left : SamplePause);
                _resources.Sample();
            }
        }

        if (Soak.IsOn)
        {
            _resources.Growing().ToList().ForEach(_verdicts.Report);
        }
    }

    private async Task SwitchOverAsync(JudgedClient client, Region east, Region west)
    {
        await BreakAsync("switchover", [west.Site], async () =>
        {
            (await west.TakeOverAsync(east)).Ok();
            client.Site = west.Site;
        });
        west.Archive();
        await east.Follow(west).SaysAsync("Following");
        await PassAsync(Outage);
    }

    /// <summary>Each kind comes once before any comes again.</summary>
    private IEnumerable<(string Name, Func<Task> Fault)> Faults(Site active, Site standby)
    {
        var faults = new SiteFaults(active, Outage, _random);
        (string, Func<Task>)[] kinds =
        [
            ("kill", faults.KillAsync),
            ("restart", faults.RestartAsync),
            ("empty disk", faults.ReplaceAsync),
            ("paused primary", faults.PausePrimaryAsync),
            ("slow node", faults.SlowDownAsync),
            ("lost majority", faults.LoseMajorityAsync),
            (StandbyKill, new SiteFaults(standby, Outage, _random).KillAsync),
        ];
        while (true)
        {
            foreach (var kind in kinds)
            {
                yield return kind;
            }

            _random.Shuffle(kinds);
        }
    }

    /// <summary>Runs a fault during which requests may fail.</summary>
    private Task BreakAsync(string name, Site[] sites, Func<Task> fault) =>
        _verdicts.DuringFaultAsync(() => RunAsync(name, sites, fault));

    private void Watch(string name, int pid, string? folder = null)
    {
        _resources.Process(name, pid);
        if (folder is not null)
        {
            _resources.Folder(name, folder);
        }
    }
}
