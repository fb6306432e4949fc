using Trefoil.Backup;
using Trefoil.Backup.Models;
using Trefoil.Backup.Runs;
using Trefoil.Backup.Standby;
using Trefoil.Cluster.Backup;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Trefoil.Sharding;
using Xunit;
using static Trefoil.Cluster.Backup.WriteHistory;

namespace Trefoil.Cluster.Standby;

/// <summary>Two real clusters exchange their roles.</summary>
public sealed class SwitchoverTests
{
    private static readonly string[] FrequentSnapshots = ["--auto-aof-rewrite-min-size", "1mb"];

    [Fact]
    public Task After_random_kills_a_switchover_and_a_failback_lose_and_double_nothing() => SurviveAsync(3, 3, rounds: 1);

    [Theory]
    [InlineData(5, 3)]
    [InlineData(3, 5)]
    [Trait(Soak.Trait, Soak.Only)]
    public Task Clusters_of_different_sizes_survive_more_kills(int east, int west) => SurviveAsync(east, west, rounds: 4);

    [Fact]
    public async Task A_switchover_that_dies_at_any_step_leaves_at_most_one_active_cluster_and_finishes_when_repeated()
    {
        var (east, west) = await Region.StartPairAsync();
        await using var first = east;
        await using var second = west;
        await east.Site.QueryAsync("CREATE DATABASE d");
        east.Archive();
        await west.Follow(east).SaysAsync("Following");

        // Each run dies one write later than the one before, until one finishes. None of them unseals the source.
        HashSet<(RoleKind, RoleKind)> seen = [];
        for (var (writes, isDone) = (0, false); !isDone; writes++)
        {
            await east.Site.SendAsync("/write?db=d", $"m v={writes} {writes}");
            await east.Site.Keys.SendAsync("RPUSH", "runs", $"{writes}");
            isDone = await TrySwitchAsync(east, west, writes);
            var roles = ((await east.RoleAsync()).Kind, (await west.RoleAsync()).Kind);
            Assert.NotEqual((RoleKind.Active, RoleKind.Active), roles);
            seen.Add(roles);
            Assert.InRange(writes, 0, 200);
        }

        Assert.Superset(
            new HashSet<(RoleKind, RoleKind)>
            {
                (RoleKind.Active, RoleKind.Standby), (RoleKind.Sealed, RoleKind.Standby),
                (RoleKind.Standby, RoleKind.Standby), (RoleKind.Standby, RoleKind.Active),
            },
            seen);
        Assert.Contains(
            "is active, and nothing was lost", (await west.TakeOverAsync(east)).Ok().Output, StringComparison.Ordinal);
        await west.AssertEqualsAsync(east);

        // A silent node may still take writes, so nothing is sealed without it.
        west.Archive();
        await east.Follow(west).SaysAsync("Following");
        west.Site.Running.First().Dispose();
        var refused = await east.TakeOverAsync(west);
        Assert.Contains("needs every node of the active cluster", refused.Error, StringComparison.Ordinal);
        Assert.True((await west.RoleAsync()).IsActive);
    }

    private static async Task SurviveAsync(int eastSize, int westSize, int rounds)
    {
        var (east, west) = await Region.StartPairAsync(eastSize, westSize, FrequentSnapshots);
        await using var first = east;
        await using var second = west;
        await using var history = new WriteHistory();
        await east.Site.QueryAsync("CREATE DATABASE d");
        var seed = (ulong)NowMs;
        TestContext.Current.TestOutputHelper?.WriteLine($"seed {seed}");

        // The first copy is made under load too. The standby's own archiver starts only after the switchover.
        history.Start(east.Site, spansSlots: true);
        await using (new ChurningLoad(east.Site))
        {
            await history.GrowAsync();
            await east.Archive().SaysAsync("is complete");
            await west.Follow(east).SaysAsync("Copying");
            await KillAtRandomAsync(east, west, history, new(seed), rounds);
            await west.CaughtUpAsync();
            (await west.TakeOverAsync(east)).Ok();
        }

        await history.StopAsync();
        await west.AssertEqualsAsync(east);
        await history.CompareAsync(west.Site, NowMs, NowMs);

        history.Start(west.Site, spansSlots: true);
        await using (new ChurningLoad(west.Site))
        {
            await history.GrowAsync();
            west.Archive();
            east.Follow(west);
            await KillAtRandomAsync(west, east, history, new(seed + 1), rounds - 1);
            await east.CaughtUpAsync();
            (await east.TakeOverAsync(west)).Ok();
        }

        await history.StopAsync();
        await east.AssertEqualsAsync(west);
        await history.CompareAsync(east.Site, NowMs, NowMs);
    }

    /// <summary>In each round, both processes and the primaries of both clusters die, in a random order.</summary>
    private static async Task KillAtRandomAsync(
        Region active, Region standby, WriteHistory history, Prng random, int rounds)
    {
        Func<Task>[] faults =
        [
            () => ConnectedAsync(active.Archive()), () => ConnectedAsync(standby.Follow(active)),
            () => RestartAsync(active.Site), () => RestartAsync(standby.Site),
        ];
        for (var round = 0; round < rounds; round++)
        {
            await (round > 0 ? OutliveHangAsync(round % 2 == 0 ? active.Site : standby.Site) : Task.CompletedTask);

            // One kill may hit the first copy. The others are to hit a standby that follows.
            await faults[random.Next() % (ulong)faults.Length]();
            await standby.CaughtUpAsync();
            foreach (var fault in faults.OrderBy(_ => random.Next()).ToList())
            {
                await fault();
                await history.GrowAsync();
            }
        }

        // A verb knows only the node that it is given until it has reached it, and exits if that one dies before.
        static Task ConnectedAsync(BackgroundVerb verb) =>
            Eventually.True("the verb's first line", () => verb.Errors.Length > 0, Site.Deadline);

        // The standby must stay current while one node hangs, also when the follower dies meanwhile.
        async Task OutliveHangAsync(Site site)
        {
            var node = site.Running.Last();
            await node.SignalAsync("-STOP");
            await standby.CaughtUpAsync();
            standby.Follow(active);
            await standby.CaughtUpAsync();
            await node.SignalAsync("-CONT");
            await site.SettleAsync();
        }

        async Task RestartAsync(Site site)
        {
            var (killed, _) = await site.KillPrimaryAsync();
            await history.GrowAsync();
            await SeededNodes.StartAsync(killed);
            await site.SettleAsync();
        }
    }

    private static async Task<bool> TrySwitchAsync(Region from, Region to, int writes)
    {
        using var source = from.Link();
        using var standby = to.Link();
        var life = new Life(writes);
        var run = new SwitchoverRun(
            new(BackupCluster.Of(new MortalLink(source, life), source.Clock), from.Open()),
            new(BackupCluster.Of(new MortalLink(standby, life), standby.Clock), to.Open()));
        try
        {
            await run.RunAsync(TestContext.Current.CancellationToken);
            return !life.IsOver;
        }
        catch (ObjectDisposedException) when (life.IsOver)
        {
            return false;
        }
    }

    /// <summary>Ends after so many writing calls to either cluster, or with the next change of a role's kind.</summary>
    private sealed class Life(int writes)
    {
        private int _left = writes;

        public bool IsOver => Volatile.Read(ref _left) < 0;

        public void Spend(bool isLast) => _ = isLast
            ? Interlocked.Exchange(ref _left, -1)
            : Interlocked.Decrement(ref _left);
    }

    private sealed class MortalLink(ClusterLink link, Life life) : IClusterLink
    {
        public Task<Topology> TopologyAsync(CancellationToken cancellation) => link.TopologyAsync(cancellation);

        public Task<T> RetryAsync<T>(Func<Topology, Task<T>> step, CancellationToken cancellation) =>
            link.RetryAsync(step, cancellation);

        public async Task<byte[]> CallAsync(
            NodeRecord node, string path, ReadOnlyMemory<byte> body, CancellationToken cancellation)
        {
            ObjectDisposedException.ThrowIf(life.IsOver, this);
            var answer = await link.CallAsync(node, path, body, cancellation);
            if (path.StartsWith("/v1/restore/", StringComparison.Ordinal))
            {
                var change = path.EndsWith("role/set", StringComparison.Ordinal)
                    ? ClusterRole.Parse(System.Text.Encoding.UTF8.GetString(body.Span))
                    : null;
                life.Spend(isLast: change is var (basedOn, role) && role.Generation > basedOn);
            }

            ObjectDisposedException.ThrowIf(life.IsOver, this);
            return answer;
        }
    }
}
