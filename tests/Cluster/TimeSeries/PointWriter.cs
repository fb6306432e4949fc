using System.Net.Sockets;
using System.Text;
using Trefoil.Cluster.Harness;
using Xunit;

namespace Trefoil.Cluster.TimeSeries;

/// <summary>Writes the numbers from a first one on, each as a point at its own nanosecond, until the server is killed.</summary>
/// <remarks>A request that fails before the kill is announced fails the test.</remarks>
internal sealed class PointWriter
{
    private const int MostInBatch = 500;
    private readonly Random _random;
    private readonly Task _work;
    private readonly long _first;
    private long _acknowledged;
    private long _sent;
    private volatile bool _killIsComing;
    private volatile bool _isStopping;

    /// <summary>Starts to write.</summary>
    /// <param name="port">Of the server.</param>
    /// <param name="number">A tag of its points.</param>
    /// <param name="first">What it writes first.</param>
    /// <param name="seed">Of the sizes of its batches.</param>
    public PointWriter(int port, int number, long first, int seed)
    {
        (Number, _first, _acknowledged, _sent, _random) = (number, first, first, first, new Random(seed));
        _work = Task.Run(() => WriteAsync(port));
    }

    public int Number { get; }

    /// <summary>The number after the last that was acknowledged.</summary>
    public long Acknowledged => Volatile.Read(ref _acknowledged);

    /// <summary>Returns once so many points are acknowledged.</summary>
    public static async Task AwaitAsync(PointWriter[] writers, int points)
    {
        await Eventually.See(
            "writers write points", $"{points} of them acknowledged", () => Task.FromResult(writers.Sum(writer => Volatile.Read(ref writer._acknowledged) - writer._first)),
            count => count >= points || writers.Any(writer => writer._work.IsFaulted), TimeSpan.FromSeconds(60));
        await Task.WhenAll(writers.Where(writer => writer._work.IsFaulted).Select(writer => writer._work));
    }

    /// <summary>From now on a connection that breaks is what the test wants.</summary>
    public void ExpectKill() => _killIsComing = true;

    /// <summary>Returns once the server is gone.</summary>
    public Task EndedAsync() => _work;

    /// <summary>Writes no more; returns once the last batch is acknowledged.</summary>
    public Task StopAsync()
    {
        _isStopping = true;
        return _work;
    }

    /// <summary>The numbers that a server has itself.</summary>
    public async Task<IEnumerable<int>> NumbersAsync(InfluxClient client) =>
        (await client.RowsAsync($"SELECT n FROM load WHERE writer = '{Number}'", "k", local: true)).Select(row => row[1].GetInt32());

    /// <summary>Looks at every point since the first; returns the number after the last, which was acknowledged or under way.</summary>
    public async Task<long> CheckAsync(InfluxClient client, string when)
    {
        var next = _first;
        foreach (var row in await client.RowsAsync($"SELECT n, t FROM load WHERE writer = '{Number}' AND time >= {_first}", "k"))
        {
            Assert.Equal((next, next, $"text {next % 7}"), (row[0].GetInt64(), row[1].GetInt64(), row[2].GetString()));
            next++;
        }

        Assert.True(next >= _acknowledged && next <= _sent, $"{when}: writer {Number} had {_acknowledged} acknowledged and {_sent} sent, {next} are there");
        return next;
    }

    private async Task WriteAsync(int port)
    {
        using var client = new InfluxClient(port);
        try
        {
            while (!_isStopping)
            {
                var batch = new StringBuilder();
                var end = _sent + _random.Next(1, MostInBatch);
                for (; _sent < end; _sent++)
                {
                    batch.Append($"load,writer={Number} n={_sent}i,t=\"text {_sent % 7}\" {_sent}\n");
                }

                await client.MustWriteAsync("k", batch.ToString());
                Volatile.Write(ref _acknowledged, end);
            }
        }
        catch (Exception end) when (_killIsComing && (end is HttpRequestException or SocketException or IOException))
        {
            // The server was killed.
        }
    }
}
