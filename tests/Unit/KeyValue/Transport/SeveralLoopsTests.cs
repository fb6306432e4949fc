using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Server;
using Trefoil.KeyValue.Transport;
using Trefoil.Unit.Testing;
using Xunit;

namespace Trefoil.Unit.KeyValue.Transport;

/// <summary>What one event loop gave for free still holds with four.</summary>
public sealed class SeveralLoopsTests
{
    private const int Rounds = 200;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);

    [Theory]
    [InlineData(1, 1)]
    [InlineData(2, 1)]
    [InlineData(4, 2)]
    [InlineData(96, 8)]
    public void The_default_leaves_half_of_the_cores(int cores, int threads) => Assert.Equal(threads, CommandThreads.DefaultFor(cores));

    [Fact]
    public async Task Clients_are_spread_evenly_and_a_newcomer_fills_a_gap()
    {
        await using var service = await StartAsync();
        var clients = new List<LoopbackClient>();
        for (var i = 0; i < 8; i++)
        {
            clients.Add(await service.ConnectAsync());
            await clients[i].CallAsync("PING");
        }

        clients[2].Dispose();
        await Eventually.True("the third loop has one client", () => service.Server.Threads.ClientsOf(2) == 1, Deadline);
        clients[2] = await service.ConnectAsync();

        var info = await clients[2].CallAsync("INFO", "server");
        Assert.All(Enumerable.Range(0, 4), i => Assert.Contains($"io_thread_{i}:clients=2\r\n", info, StringComparison.Ordinal));
        clients.ForEach(client => client.Dispose());
    }

    [Fact]
    public async Task A_killed_client_of_another_loop_is_not_listed_and_pops_nothing()
    {
        await using var service = await StartAsync();
        using var victim = await service.ConnectAsync();
        using var killer = await service.ConnectAsync();
        var id = (await victim.CallAsync("CLIENT", "ID"))[1..];
        await victim.SendAsync("BLPOP list 0\r\n");
        await Eventually.True("it waits", () => service.Server.Clients.All.Any(client => client.Waiting), Deadline);

        await killer.SendAsync($"CLIENT KILL ID {id}\r\nCLIENT LIST ID {id}\r\nRPUSH list x\r\nLLEN list\r\n");

        const string Replies = ":1\r\n$0\r\n\r\n:1\r\n:1\r\n";
        Assert.Equal(Replies, await killer.ReadAsync(Replies.Length));
        Assert.Equal("", await victim.ReadToEndAsync());
    }

    [Fact]
    public async Task Of_two_transactions_that_watch_each_others_slot_only_one_commits()
    {
        await using var service = await StartAsync();
        using var left = await service.ConnectAsync();
        using var right = await service.ConnectAsync();
        for (var round = 0; round < Rounds; round++)
        {
            await Task.WhenAll(PrepareAsync(left, "a", "b"), PrepareAsync(right, "b", "a"));

            var replies = await Task.WhenAll(left.CallAsync("EXEC"), right.CallAsync("EXEC"));

            Assert.Single(replies, "*[+OK]");
        }

        static async Task PrepareAsync(LoopbackClient client, string watched, string written)
        {
            await client.SendAsync($"WATCH {watched}\r\nMULTI\r\nSET {written} 1\r\n");
            await client.ReadAsync("+OK\r\n+OK\r\n+QUEUED\r\n".Length);
        }
    }

    [Theory]
    [InlineData("UNSUBSCRIBE", "*[$unsubscribe,$news,:0]")]
    [InlineData("RESET", "+RESET")]
    public async Task No_message_follows_the_end_of_a_subscription(string command, string confirmation)
    {
        await using var service = await StartAsync();
        using var subscriber = await service.ConnectAsync();
        using var publisher = await service.ConnectAsync();
        var burst = string.Concat(Enumerable.Repeat("PUBLISH news x\r\n", 50));
        for (var round = 0; round < Rounds; round++)
        {
            await subscriber.CallAsync("SUBSCRIBE", "news");
            await publisher.SendAsync(burst);
            var reply = await subscriber.CallAsync(command);
            while (reply == "*[$message,$news,$x]")
            {
                reply = await subscriber.ReplyAsync();
            }

            Assert.Equal(confirmation, reply);
            Assert.Equal("+PONG", await subscriber.CallAsync("PING"));
            await publisher.ReadAsync(50 * ":0\r\n".Length);
        }
    }

    [Fact]
    public async Task A_loop_that_runs_alone_overlaps_with_no_other()
    {
        var (loops, inside, alone) = (new LoopLock(), 0, 0);
        await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => Task.Factory.StartNew(
            Work, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)))
            .WaitAsync(Deadline, TestContext.Current.CancellationToken);

        Assert.Equal(4 * Rounds, alone);

        void Work()
        {
            for (var i = 0; i < 10 * Rounds; i++)
            {
                loops.Enter();
                Interlocked.Increment(ref inside);
                Thread.SpinWait(20);
                Interlocked.Decrement(ref inside);
                if (i % 10 == 0)
                {
                    loops.RunAlone();
                    var before = alone;
                    Thread.SpinWait(20);
                    alone = Volatile.Read(ref inside) == 0 ? before + 1 : before;
                }

                loops.Exit();
            }
        }
    }

    private static Task<LoopbackServer> StartAsync() => LoopbackServer.StartAsync(RespTransport.Epoll, threads: 4);
}
