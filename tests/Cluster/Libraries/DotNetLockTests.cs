using Medallion.Threading.Redis;
using RedLockNet;
using RedLockNet.SERedis;
using RedLockNet.SERedis.Configuration;
using StackExchange.Redis;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Sharing;
using Xunit;
using static Trefoil.Cluster.Libraries.DotNetClient;

namespace Trefoil.Cluster.Libraries;

/// <summary>The locks outlast the test, so one that is free again was released by its script.</summary>
[Interop]
public sealed class DotNetLockTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    private static readonly TimeSpan Expiry = TimeSpan.FromMinutes(10);

    public static TheoryData<Entry> Entries { get; } = [.. Enum.GetValues<Entry>()];

    private static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [MemberData(nameof(Entries))]
    public async Task RedLock_net_refuses_a_second_client_releases_and_extends(Entry entry)
    {
        await using ConnectionMultiplexer one = await Clusters.ConnectAsync(entry), other = await Clusters.ConnectAsync(entry);
        using RedLockFactory first = RedLocks(one), second = RedLocks(other);
        var name = $"order-{entry}";

        await using (var held = await first.CreateLockAsync(name, Expiry))
        {
            Assert.Equal(RedLockStatus.Acquired, held.Status);
            await using var refused = await second.CreateLockAsync(name, Expiry);
            Assert.Equal(RedLockStatus.Conflicted, refused.Status);
            Assert.Equal(held.LockId, await other.GetDatabase().StringGetAsync($"redlock:{name}"));
        }

        await using var next = await second.CreateLockAsync(name, Expiry);
        Assert.Equal(RedLockStatus.Acquired, next.Status);

        // On a busy machine a short lock may lapse first, and is then taken again.
        await Eventually.See("a short lock", "an extension", ExtensionsAsync, count => count > 0, Deadline);

        async Task<int> ExtensionsAsync()
        {
            await using var held = await first.CreateLockAsync($"short-{entry}", TimeSpan.FromMilliseconds(400));
            await Eventually.See(
                "its timer", "an extension or the end", () => Task.FromResult(held),
                seen => seen.ExtendCount > 0 || !seen.IsAcquired, Deadline);
            return held.ExtendCount;
        }
    }

    [Theory]
    [MemberData(nameof(Entries))]
    public async Task DistributedLock_keeps_the_rules_of_locks_semaphores_and_readers(Entry entry)
    {
        await using ConnectionMultiplexer one = await Clusters.ConnectAsync(entry), other = await Clusters.ConnectAsync(entry);
        var (first, second) = (DistributedLocks(one), DistributedLocks(other));

        await using (await first.CreateLock($"mutex-{entry}").AcquireAsync(Deadline, Token))
        {
            Assert.Null(await second.CreateLock($"mutex-{entry}").TryAcquireAsync(default, Token));
        }

        await using var next = await second.CreateLock($"mutex-{entry}").AcquireAsync(Deadline, Token);

        var (mine, theirs) = (first.CreateSemaphore($"pool-{entry}", 2), second.CreateSemaphore($"pool-{entry}", 2));
        await using var kept = await mine.AcquireAsync(Deadline, Token);
        await using (await theirs.AcquireAsync(Deadline, Token))
        {
            Assert.Null(await mine.TryAcquireAsync(default, Token));
        }

        await using var freed = await mine.AcquireAsync(Deadline, Token);

        // Its scripts use two keys, which need a hash tag unless the cluster is standalone.
        var name = entry == Entry.Standalone ? "document" : $"{{document-{entry}}}";
        var (here, there) = (first.CreateReaderWriterLock(name), second.CreateReaderWriterLock(name));
        await using (await here.AcquireReadLockAsync(Deadline, Token))
        await using (await there.AcquireReadLockAsync(Deadline, Token))
        {
            Assert.Null(await there.TryAcquireWriteLockAsync(default, Token));
        }

        await using var writing = await there.AcquireWriteLockAsync(Deadline, Token);
        Assert.Null(await here.TryAcquireReadLockAsync(default, Token));
    }

    private static RedLockFactory RedLocks(ConnectionMultiplexer redis) =>
        RedLockFactory.Create([new RedLockMultiplexer(redis)], new RedLockRetryConfiguration(retryCount: 1), null);

    private static RedisDistributedSynchronizationProvider DistributedLocks(ConnectionMultiplexer redis) =>
        new(redis.GetDatabase(), options => options.Expiry(Expiry));
}
