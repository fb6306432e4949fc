using System.Globalization;
using System.Text;
using Trefoil.Cluster.Differential;
using Trefoil.Cluster.Failover.Clusters;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.Scenarios;

/// <summary>A primary and its replica with four event loops each, under clients that contend for the same keys.</summary>
public sealed class IoThreadsTests
{
    private const int Counters = 20;
    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(60);
    private static int Rounds => Soak.Times(200, 10_000);

    [Fact]
    [Trait(Soak.Trait, "yes")]
    public async Task Four_loops_lose_nothing_and_the_replica_and_a_restart_agree()
    {
        await using var cluster = await TrefoilCluster.UpAsync(
            "quorum", nodes: 2, more: IoThreadSwitch.Four);
        var (local, port) = (cluster.Local, cluster.At(1).Port);
        Assert.Equal("io-threads\n4", await local.CallAsync(1, "CONFIG", "GET", "io-threads"));
        Assert.Equal("1", await local.FieldAsync(1, "io_threads_active", "INFO", "server"));
        Assert.Equal("OK", await local.CallAsync(1, "MSET", "{bank}a", "0", "{bank}b", "0"));

        List<string>[] popped = [[], []];
        Action<RawConnection>[] clients =
        [
            Count, Count, Transfer, Transfer, Audit, Push, client => Pop(client, popped[0]), client => Pop(client, popped[1]),
        ];
        await Task.WhenAll(clients.Select(run => Task.Factory.StartNew(
            () =>
            {
                using var client = new RawConnection(port);
                run(client);
            },
            CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default)));

        for (var i = 0; i < Counters; i++)
        {
            Assert.Equal($"{2 * Rounds}", await local.CallAsync(1, "GET", $"counter{i}"));
        }

        Assert.Equal($"{2 * Rounds}", await local.CallAsync(1, "GET", "{bank}b"));
        Assert.Equal(Enumerable.Range(0, 2 * Rounds), popped.SelectMany(each => each).Select(Number).Order());

        var digest = await local.CallAsync(1, "DEBUG", "DIGEST");
        Assert.Matches("^(?!0{40})[0-9a-f]{40}$", digest);
        await Eventually.Equals("the replica's digest", digest, () => local.CallAsync(2, "DEBUG", "DIGEST"), Deadline);
        await local.KillTogetherAsync([1, 2]);
        await local.RestartAsync(1);
        await Eventually.Equals("the digest from the log", digest, () => local.CallAsync(1, "DEBUG", "DIGEST"), Deadline);
    }

    private static void Count(RawConnection client) =>
        Repeat(_ => Run(client, [.. Enumerable.Range(0, Counters).Select(i => $"INCR counter{i}")]));

    /// <summary>Every other transaction has a command without keys, which runs outside the slot's lock.</summary>
    private static void Transfer(RawConnection client) => Repeat(round => Run(
        client, "MULTI", "DECR {bank}a", "SET {bank}open 1", round % 2 == 0 ? "PUBLISH news x" : "GET {bank}a",
        "DEL {bank}open", "INCR {bank}b", "EXEC"));

    private static void Audit(RawConnection client)
    {
        var slot = Run(client, "CLUSTER KEYSLOT bank")[0][1];
        Repeat(_ =>
        {
            var replies = Run(client, "MGET {bank}a {bank}b", $"CLUSTER COUNTKEYSINSLOT {slot}");
            Assert.Equal(0, Number(replies[0][3]) + Number(replies[0][5]));
            Assert.Equal("2", replies[1][1]);
        });
    }

    private static void Push(RawConnection client) =>
        Repeat(round => Run(client, $"RPUSH queue {2 * round} {(2 * round) + 1}"));

    private static void Pop(RawConnection client, List<string> popped) =>
        Repeat(_ => popped.Add(Run(client, "BLPOP queue 0")[0][5]));

    private static void Repeat(Action<int> round)
    {
        for (var i = 0; i < Rounds; i++)
        {
            round(i);
        }
    }

    /// <summary>Sends a pipeline. Each reply is its type, the rest of its first line, and its other lines.</summary>
    private static List<string[]> Run(RawConnection client, params string[] commands)
    {
        client.Send(commands.Select(command => Words.Bytes(command.Split(' '))));
        var replies = commands.Select(_ => Encoding.Latin1.GetString(client.ReadReply())).ToList();
        Assert.DoesNotContain(replies, reply => reply[0] == '-');
        return replies.ConvertAll<string[]>(reply => [reply[..1], .. reply[1..].Split("\r\n")]);
    }

    private static int Number(string text) => int.Parse(text, CultureInfo.InvariantCulture);
}
