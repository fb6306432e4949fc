using Trefoil.Unit.KeyValue.Server;
using Xunit;

namespace Trefoil.Unit.KeyValue.Diagnostics;

public sealed class StatisticsTests
{
    [Fact]
    public void Nothing_is_lost_when_threads_count_at_once()
    {
        const int Threads = 4, Rounds = 2000, Each = Threads * Rounds;
        using var session = new RespSession();
        var statistics = session.Server.Statistics;
        session.Call("LPUSH list a");
        var pipeline = string.Concat(
            "GET a|GET b|GET list|GET|SET c 1".Split('|').Select(words => RespSession.Encode(words.Split(' '))));
        var threads = Enumerable.Range(0, Threads).Select(_ => new Thread(() =>
        {
            using var client = session.Another();
            for (var i = 0; i < Rounds; i++)
            {
                client.Send(pipeline);
                statistics.InputBytes += 3;
                statistics.ReadsProcessed++;
            }
        })).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());

        Assert.Equal((4 * Each) + 1, statistics.Durations.Read().Sum(bucket => bucket.Count));
        var info = session.Call("INFO everything");
        Assert.Contains($"total_commands_processed:{(4 * Each) + 1}\r\n", info, StringComparison.Ordinal);
        Assert.Contains($"total_net_input_bytes:{3 * Each}\r\n", info, StringComparison.Ordinal);
        Assert.Contains($"total_reads_processed:{Each}\r\n", info, StringComparison.Ordinal);
        Assert.Contains($"total_error_replies:{2 * Each}\r\n", info, StringComparison.Ordinal);
        Assert.Matches($"cmdstat_get:calls={3 * Each},.*,rejected_calls={Each},failed_calls={Each}\r\n", info);
        Assert.Contains($"calls\r\n:{3 * Each}\r\n", session.Call("LATENCY HISTOGRAM get"), StringComparison.Ordinal);

        session.Call("CONFIG RESETSTAT");
        info = session.Call("INFO everything");
        Assert.Contains("total_commands_processed:1\r\n", info, StringComparison.Ordinal);
        Assert.Contains("total_net_input_bytes:0\r\n", info, StringComparison.Ordinal);
        Assert.DoesNotContain("cmdstat_get", info, StringComparison.Ordinal);
    }
}
