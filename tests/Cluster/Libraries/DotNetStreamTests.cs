using StackExchange.Redis;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Sharing;
using Xunit;

namespace Trefoil.Cluster.Libraries;

/// <summary>The stream methods of StackExchange.Redis.</summary>
[Interop]
public sealed class DotNetStreamTests(SharedClusters clusters) : SharedClusterTest(clusters)
{
    public static TheoryData<Entry> Entries { get; } = [.. Enum.GetValues<Entry>()];

    [Theory]
    [MemberData(nameof(Entries))]
    public async Task A_group_reads_acknowledges_and_takes_over_entries(Entry entry)
    {
        await using var client = await Clusters.ConnectAsync(entry);
        var (redis, key) = (client.GetDatabase(), $"orders-{entry}");
        Assert.True(await redis.StreamCreateConsumerGroupAsync(key, "billing", StreamPosition.NewMessages));
        var ids = await Task.WhenAll(Enumerable.Range(0, 6).Select(n => redis.StreamAddAsync(key, "n", n)));

        Assert.Equal(ids, (await redis.StreamRangeAsync(key)).Select(added => added.Id));
        Assert.Equal("5", Numbers(await redis.StreamReadAsync(key, ids[4])));
        Assert.Equal("0 1 2 3", Numbers(await redis.StreamReadGroupAsync(key, "billing", "ann", count: 4)));
        Assert.Equal(1, await redis.StreamAcknowledgeAsync(key, "billing", ids[0]));
        Assert.Equal("1", Numbers(await redis.StreamClaimAsync(key, "billing", "bob", 0, [ids[1]])));
        var group = Assert.Single(await redis.StreamGroupInfoAsync(key));
        Assert.Equal((2, 3, 4L, 2L), (group.ConsumerCount, group.PendingMessageCount, group.EntriesRead, group.Lag));

        Assert.Equal(1, await redis.StreamDeleteAsync(key, [ids[2]]));
        var claimed = await redis.StreamAutoClaimAsync(key, "billing", "cy", 0, "0-0");
        Assert.Equal("1 3", Numbers(claimed.ClaimedEntries));
        Assert.Equal([ids[2]], claimed.DeletedIds);
        var pending = await redis.StreamPendingMessagesAsync(key, "billing", 10, "cy");
        Assert.Equal([3, 2], pending.Select(message => message.DeliveryCount));
        Assert.Equal("cy", Assert.Single((await redis.StreamPendingAsync(key, "billing")).Consumers).Name);

        Assert.Equal(3, await redis.StreamTrimAsync(key, 2));
        var stream = await redis.StreamInfoAsync(key);
        Assert.Equal((2, ids[4], ids[5]), (stream.Length, stream.FirstEntry.Id, stream.LastGeneratedId));
    }

    private static string Numbers(StreamEntry[] entries) => string.Join(' ', entries.Select(entry => entry["n"]));
}
