using System.Threading.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Orleans;
using Orleans.Hosting;
using Orleans.Runtime;
using Orleans.Storage;
using RedisRateLimiting;
using StackExchange.Redis;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Libraries;

[Interop]
public sealed class DotNetServiceTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    private const int Limit = 3;

    private static readonly TimeSpan Period = TimeSpan.FromHours(1);

    public static TheoryData<Entry> Entries { get; } = [.. Enum.GetValues<Entry>()];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Entries))]
    public async Task RedisRateLimiting_shares_each_kind_of_limit_between_two_clients(Entry entry)
    {
        await using ConnectionMultiplexer one = await Clusters.ConnectAsync(entry), other = await Clusters.ConnectAsync(entry);
        foreach (var (first, second) in Limiters(one, $"{entry}").Zip(Limiters(other, $"{entry}")))
        {
            await using RateLimiter mine = first, theirs = second;
            var leases = await Task.WhenAll(Enumerable.Range(0, 10)
                .Select(turn => (turn % 2 == 0 ? mine : theirs).AcquireAsync(1, Token).AsTask()));
            Assert.Equal((mine.GetType(), Limit), (mine.GetType(), leases.Count(lease => lease.IsAcquired)));

            Array.ForEach(leases, lease => lease.Dispose());

            // Only this kind gives permits back, and it does not wait for that.
            var isReturned = theirs is RedisConcurrencyRateLimiter<string>;
            await Eventually.See(
                "after the leases", $"acquired: {isReturned}", () => theirs.AcquireAsync(1, Token).AsTask(),
                lease => lease.IsAcquired == isReturned, DotNetClient.Deadline);
        }
    }

    [Theory]
    [MemberData(nameof(Entries))]
    public async Task The_health_check_of_ASP_NET_reports_healthy(Entry entry)
    {
        // On any Redis Cluster the check sends CLUSTER INFO, which the client allows only in admin mode.
        var options = Clusters.Options(entry);
        options.AllowAdmin = entry == Entry.Sharded;
        await using var redis = await ConnectionMultiplexer.ConnectAsync(options);
        await using var services = new ServiceCollection().AddLogging().AddHealthChecks().AddRedis(redis)
            .Services.BuildServiceProvider();

        var check = Assert.Single((await services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Token)).Entries);

        Assert.True(check.Value.Status == HealthStatus.Healthy, $"{check.Value.Description} {check.Value.Exception}");
        Assert.Equal(
            entry == Entry.Sharded ? ServerType.Cluster : ServerType.Standalone,
            redis.GetServer("127.0.0.1", Clusters.Port(entry)).ServerType);
    }

    /// <summary>One silo has a provider for each entry, since it takes long to start.</summary>
    [Fact]
    public async Task Orleans_reads_back_grain_state_and_refuses_a_stale_write()
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo =>
        {
            silo.UseLocalhostClustering(Ports.Take(), gatewayPort: 0);
            foreach (var entry in Enum.GetValues<Entry>())
            {
                silo.AddRedisGrainStorage($"{entry}", options => options.ConfigurationOptions = Clusters.Options(entry));
            }
        });
        using var host = builder.Build();
        await host.StartAsync(Token);
        foreach (var entry in Enum.GetValues<Entry>())
        {
            var storage = host.Services.GetRequiredKeyedService<IGrainStorage>($"{entry}");
            var grain = GrainId.Create("cart", $"{entry}");
            GrainState<List<string>> written = new(["tea"]), stale = new([]), read = new([]);
            await storage.WriteStateAsync("items", grain, written);
            await storage.ReadStateAsync("items", grain, stale);
            written.State!.Add("milk");
            await storage.WriteStateAsync("items", grain, written);

            await Assert.ThrowsAsync<InconsistentStateException>(() => storage.WriteStateAsync("items", grain, stale));
            await storage.ReadStateAsync("items", grain, read);
            Assert.Equal(["tea", "milk"], read.State);
            Assert.Equal(written.ETag, read.ETag);

            await storage.ClearStateAsync("items", grain, read);
            await storage.ReadStateAsync("items", grain, written);
            Assert.False(written.RecordExists);
        }

        await host.StopAsync(Token);
    }

    private static RateLimiter[] Limiters(IConnectionMultiplexer redis, string client) =>
    [
        new RedisFixedWindowRateLimiter<string>(
            client, new() { ConnectionMultiplexerFactory = () => redis, PermitLimit = Limit, Window = Period }),
        new RedisSlidingWindowRateLimiter<string>(
            client, new() { ConnectionMultiplexerFactory = () => redis, PermitLimit = Limit, Window = Period }),
        new RedisTokenBucketRateLimiter<string>(client, new()
        {
            ConnectionMultiplexerFactory = () => redis,
            TokenLimit = Limit,
            TokensPerPeriod = 1,
            ReplenishmentPeriod = Period,
        }),
        new RedisConcurrencyRateLimiter<string>(
            client, new() { ConnectionMultiplexerFactory = () => redis, PermitLimit = Limit }),
    ];
}
