using Xunit;

namespace Trefoil.Cluster.Reads;

/// <summary>One client overwrites a point and a claim through each node in turn, and changes the default policy.</summary>
/// <remarks>A read through the next node must have the last acknowledged value, or one whose outcome is unknown.</remarks>
internal sealed class JudgedOverwrites(MachineClient[] nodes)
{
    private readonly List<int> _doubtedPoints = [];
    private readonly List<int> _doubtedClaims = [];
    private int _number;

    public int Judged { get; private set; }

    public async Task RunAsync(CancellationToken stop)
    {
        await MachineClient.AwaitCompleteAsync(() => nodes[0].QueryAsync("CREATE DATABASE turns"));
        while (!stop.IsCancellationRequested)
        {
            var n = ++_number;
            var (writer, reader) = (nodes[n % nodes.Length], nodes[(n + 1) % nodes.Length]);
            if (n % 10 == 0)
            {
                var change = $"CREATE RETENTION POLICY p{n} ON turns DURATION INF REPLICATION 1 DEFAULT";
                await MachineClient.AwaitCompleteAsync(() => nodes[++_number % nodes.Length].QueryAsync(change));
            }

            await JudgeAsync(
                n, _doubtedPoints, writer.SendAsync($"{writer.Influx}/write?db=turns", $"m v=\"n{n}\" 0"),
                () => reader.QueryAsync("SELECT v FROM turns..m"));
            var claim = $$"""{"subject":"turn","predicate":"is","object":{"Text":"n{{n}}"},"confidence":1}""";
            await JudgeAsync(
                n, _doubtedClaims, writer.SendAsync($"{writer.Api}/v1/assertions", claim),
                () => reader.GetAsync("/v1/query?subject=turn&lens=recency"));
        }
    }

    private async Task JudgeAsync(int number, List<int> doubted, Task<Reply> write, Func<Task<Reply>> read)
    {
        if (await write is not { Status: 201 or 204 } written || written.Body.Contains("\"quorum\":false"))
        {
            doubted.Add(number);
        }
        else if (await read() is { IsComplete: true } reply)
        {
            Judged++;
            Assert.True(doubted.Append(number).Any(n => reply.Body.Contains($"\"n{n}\"")), $"not n{number}: {reply.Body}");
        }
    }
}
