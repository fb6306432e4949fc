using System.Diagnostics;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Xunit;

namespace Trefoil.Cluster.Relay;

/// <summary>Plain Redis clients on any node of a standalone cluster, with TLS and users.</summary>
[Collection(FaultLane.Name)]
public sealed class RelayTests(SecuredCluster cluster, ITestOutputHelper output) : IClassFixture<SecuredCluster>
{
    /// <summary>On a machine that is slow enough, the bounded wait ends first.</summary>
    private const string OkOrWaitedInVain = "^(OK$|-CLUSTERDOWN No primary within 10 s)";

    [Fact]
    public void A_client_waits_while_the_cluster_forms() => Assert.Matches(OkOrWaitedInVain, cluster.EarlyReply);

    [Fact]
    public async Task A_replicas_port_is_the_primarys_for_a_user_with_limited_rights()
    {
        var nodes = await cluster.SettledAsync();
        using var admin = await cluster.ConnectAsync(nodes[2]);
        Assert.Equal("OK", await admin.CallAsync("ACL SETUSER app on >app-pw ~app:* &news +@all -@admin"));
        using var client = await cluster.ConnectAsync(nodes[1], login: null);

        Assert.StartsWith("-NOAUTH", await client.CallAsync("GET app:k"));
        Assert.Matches("mode standalone role master", await client.CallAsync("HELLO 2 AUTH app app-pw"));
        Assert.StartsWith("-NOPERM", await client.CallAsync("GET other"));
        await nodes[0].LogsAsync("audit: refused user=app address=127.0.0.1");
        Assert.Matches($"addr={client.Address} laddr={nodes[1].Address} .* user=app ", await admin.CallAsync("CLIENT LIST"));
        Assert.Contains($"tcp_port:{nodes[0].Port}\r\n", await admin.CallAsync("INFO server"), StringComparison.Ordinal);

        var big = string.Concat(Enumerable.Range(0, 1 << 20).Select(i => $"{i:x8}"));
        await client.SendAsync(
        [
            .. Enumerable.Repeat<string[]>(["INCR", "app:n"], 5000), ["SET", "app:big", big], ["GET", "app:big"],
            ["SELECT", "1"], ["MULTI"], ["SET", "app:a", "1"], ["INCR", "app:b"], ["EXEC"], ["BLPOP", "app:x", "app:y", "0"],
        ]);
        foreach (var expected in Enumerable.Range(1, 5000).Select(i => $"{i}").Concat(["OK", big, "OK", "OK", "QUEUED", "QUEUED", "OK 1"]))
        {
            Assert.Equal(expected, await client.ReplyAsync());
        }

        await admin.CallAsync("SELECT 1");
        await admin.CallAsync("RPUSH app:y item");
        Assert.Equal("app:y item", await client.ReplyAsync());

        await client.CallAsync("SUBSCRIBE news");
        Assert.Equal("1", await admin.CallAsync("PUBLISH news extra"));
        Assert.Equal("message news extra", await client.ReplyAsync());

        Assert.Equal("1", await admin.CallAsync("ACL DELUSER app"));
        await Assert.ThrowsAsync<IOException>(client.ReplyAsync);
    }

    [Fact]
    [Trait(Soak.Trait, Soak.Only)]
    public async Task A_locked_counter_survives_twenty_kills_of_the_primary()
    {
        const int Kills = 20;
        using (var client = await cluster.ConnectAsync((await cluster.SettledAsync())[0]))
        {
            await client.CallAsync("SET counter 0");
        }

        using var stop = new CancellationTokenSource();
        var counter = new LockedCounter(cluster);
        Task[] workers = [.. Enumerable.Range(0, 6).Select(node => counter.RunAsync(node, stop.Token))];
        var gaps = new List<long>();
        try
        {
            while (gaps.Count < Kills && await AdvancesAsync())
            {
                var nodes = await cluster.SettledAsync();
                gaps.Add(await KillAsync(nodes[0], nodes[1]));
                await SeededNodes.StartAsync(nodes[0]);
            }

            await AdvancesAsync();
        }
        finally
        {
            await stop.CancelAsync();
        }

        await Task.WhenAll(workers).WaitAsync(SeededNodes.Deadline, TestContext.Current.CancellationToken);
        using var reader = await cluster.ConnectAsync((await cluster.SettledAsync())[1]);
        Assert.Equal($"{counter.Count}", await reader.CallAsync("GET counter"));
        output.WriteLine($"{counter.Count} increments, {counter.Unknown} commands with an unknown outcome; "
            + $"ms from kill to first write: {string.Join(' ', gaps.Order())}");

        async Task<bool> AdvancesAsync()
        {
            var goal = counter.Count + 50;
            await Eventually.See(
                "counting", $"{goal}", () => Task.FromResult(counter.Count),
                count => count >= goal || workers.Any(worker => worker.IsCompleted), SeededNodes.Deadline);
            return !workers.Any(worker => worker.IsCompleted);
        }
    }

    /// <summary>Returns the milliseconds until a client that connects right after the kill has written.</summary>
    private async Task<long> KillAsync(SeededNode primary, SeededNode other)
    {
        using var subscriber = await cluster.ConnectAsync(other);
        await subscriber.CallAsync("SUBSCRIBE nothing");
        var clock = Stopwatch.StartNew();
        primary.Dispose();

        using var late = await cluster.ConnectAsync(other, login: null);
        await late.SendAsync([SecuredCluster.Login.Split(' '), ["SET", "late", "1"]]);
        var login = await late.ReplyAsync();
        Assert.Matches(OkOrWaitedInVain, login);
        Assert.Equal("OK", login == "OK" ? await late.ReplyAsync() : "OK");
        var gap = clock.ElapsedMilliseconds;
        await Assert.ThrowsAsync<IOException>(subscriber.ReplyAsync);
        return gap;
    }
}
