using System.Text.RegularExpressions;
using Trefoil.Replication.Quorums;
using Trefoil.Sharding;
using Trefoil.TimeSeries.Cluster;
using Trefoil.TimeSeries.Store;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.TimeSeries.Cluster;

/// <summary>Any node takes any write, and the owners of each point get it.</summary>
public sealed class WriteCoordinatorTests
{
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task Each_point_reaches_all_owners_of_its_shard_and_nobody_else_whoever_is_asked()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 2);
        string[] points = [.. Enumerable.Range(0, 300).Select(i => $"m,host=h{i % 50},text=b v={i},s=t{i} {i}")];

        for (var node = 0; node < 3; node++)
        {
            var part = points[(node * 100)..((node + 1) * 100)];
            Assert.Equal(100, Assert.IsType<WriteResult.Stored>(await cluster.WriteAsync(node, null, part)).Written);
        }

        var lines = Enumerable.Range(0, 3).SelectMany(node => cluster.Show(node).Split('\n')).ToList();
        Assert.Equal(2 * 2 * 50, lines.Count); // fields, copies, series
        Assert.All(lines.GroupBy(line => line), line => Assert.Equal(2, line.Count()));
        Assert.Equal(2 * 2 * 300, lines.Sum(line => line.Count(character => character == '=') - 2));
    }

    [Fact]
    public async Task Nothing_is_stored_while_an_owner_is_too_busy_to_check_new_series()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        string[] points = [.. Enumerable.Range(0, 20).Select(i => $"m,host=h{i} v=1 1")];

        using (cluster.Memory(1).TryHoldCopy(cluster.Memory(1).All.Limit))
        {
            Assert.IsType<WriteResult.Full>(await cluster.WriteAsync(0, null, points));
            Assert.Equal("", cluster.Show(0) + cluster.Show(1));
        }

        Assert.Equal(20, Assert.IsType<WriteResult.Stored>(await cluster.WriteAsync(0, null, points)).Written);
    }

    [Fact]
    public async Task A_later_write_wins_although_its_coordinators_clock_is_behind()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);
        await cluster.WriteAsync(0, null, [.. Enumerable.Range(0, 20).Select(i => $"m,host=h{i} v=1 1")]);
        var host = Enumerable.Range(0, 20).First(i => Regex.IsMatch(cluster.Show(0), $@"host=h{i}\b"));
        cluster.SetClock(0, 300_000);
        await cluster.WriteAsync(0, null, $"m,host=h{host} v=888 1");

        var result = await cluster.WriteAsync(1, null, $"m,host=h{host} v=777 1");

        Assert.Equal(1, Assert.IsType<WriteResult.Stored>(result).Written);
        Assert.Contains("777", cluster.Show(0));
    }

    [Fact]
    public async Task Points_that_owners_refuse_are_named_by_their_place_in_the_write()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 2);
        await cluster.WriteAsync(0, null, [.. Enumerable.Range(0, 30).Select(i => $"m,host=h{i} v=1 1")]);

        var result = await cluster.WriteAsync(1, null, [.. Enumerable.Range(0, 30).Select(i => $"m,host=h{i} v={(i % 10 == 7 ? "text" : "2")} 2")]);

        var stored = Assert.IsType<WriteResult.Stored>(result);
        Assert.Equal((27, 3), (stored.Written, stored.Refused));
        Assert.Equal([7, 17, 27], stored.Refusals.Select(refusal => refusal.Point));
        Assert.All(stored.Refusals, refusal => Assert.Equal(RefusalKind.FieldType, refusal.Kind));
    }

    [Fact]
    public async Task A_write_longer_than_a_message_goes_in_parts_and_a_point_longer_than_one_is_refused()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2);
        var text = new string('x', 700_000);

        var result = await cluster.WriteAsync(0, null, [.. Enumerable.Range(0, 8).Select(i => $"m s={text}{i} {i}"), $"m s={text}{text}{text} 9"]);

        var stored = Assert.IsType<WriteResult.Stored>(result);
        Assert.Equal((8, 1, RefusalKind.TooLong), (stored.Written, stored.Refused, stored.Refusals[0].Kind));
        Assert.Equal(8, stored.Refusals[0].Point);
        Assert.True(8 * text.Length > 2 * BatchSplitter.MaxBytes);
        Assert.Equal(cluster.Show(0), cluster.Show(1));
    }

    [Fact]
    public async Task An_owner_that_was_away_gets_what_it_missed()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 3, copies: 3);
        await cluster.StopListeningAsync(2);
        for (var i = 0; i < 20; i++)
        {
            Assert.IsType<WriteResult.Stored>(await cluster.WriteAsync(i % 2, null, $"m v={i} 1", $"m v={i} {i + 2}"));
        }

        Assert.Equal("", cluster.Show(2));
        Assert.True(cluster.HintBytes(0) > 0 && cluster.HintBytes(1) > 0);
        await cluster.ListenAgainAsync(2);

        await Eventually.True("it has all", () => cluster.Show(2) == cluster.Show(0) && cluster.HintBytes(0) + cluster.HintBytes(1) == 0, Long);
        Assert.Equal(cluster.Show(0), cluster.Show(1));
    }

    [Fact]
    public async Task Too_few_copies_are_told_as_how_many_there_are_and_stay()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 2, ReplicationMode.Synchronous);
        await cluster.StopListeningAsync(1);

        var result = Assert.IsType<WriteResult.TooFewCopies>(await cluster.WriteAsync(0, null, "m v=1 1"));

        Assert.Equal(new ReplicationError.QuorumNotReached(1, 2), result.Problem);
        Assert.Contains("cannot be reached", result.Reason, StringComparison.Ordinal);
        Assert.Equal("m v: 1=1", cluster.Show(0));
        Assert.IsType<WriteResult.Stored>(await cluster.WriteAsync(0, Consistency.One, "m v=2 2"));
        Assert.IsType<WriteResult.TooFewCopies>(await cluster.WriteAsync(0, Consistency.All, "m v=3 3"));
    }

    [Fact]
    public async Task A_database_that_is_not_there_is_told_before_anybody_is_asked()
    {
        await using var cluster = await PointCluster.StartAsync(nodes: 2, copies: 1);

        var write = cluster.Coordinator(0).Write("none", "", new Trefoil.TimeSeries.Model.PointBatch(), null, Long);

        Assert.Equal(new WriteResult.NoDatabase("none"), await write.Done);
    }
}
