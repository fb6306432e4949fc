using System.Collections.Concurrent;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Shards;

/// <summary>Writes keys all over the slots until it is disposed, and checks those that were acknowledged.</summary>
internal sealed class SpreadKeys : IAsyncDisposable
{
    private readonly ConcurrentQueue<string> _acknowledged = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly ClusterClient _client;
    private readonly Task _writing;
    private int _next;

    public SpreadKeys(IEnumerable<SeededNode> seeds)
    {
        _client = new(
            [.. seeds.Select(node => new HostPort("127.0.0.1", node.Port))],
            new() { Deadline = SeededNodes.Deadline }, TimeProvider.System);
        _writing = Task.WhenAll(Enumerable.Range(0, 4).Select(_ => WriteAsync()));
    }

    public Task AwaitWritesAsync(int count = 200)
    {
        var enough = _acknowledged.Count + count;
        return Eventually.See(
            "writes", $"{enough}", () => Task.FromResult(_acknowledged.Count), seen => seen >= enough,
            SeededNodes.Deadline);
    }

    public async Task VerifyAsync()
    {
        foreach (var keys in _acknowledged.ToArray().Chunk(500))
        {
            var values = await Task.WhenAll(
                keys.Select(key => SendAsync(new("GET", key) { IsRepeatable = true }, key)));
            Assert.Equal(keys, values.Select(value => value.Text));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _writing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _client.DisposeAsync();
        _stop.Dispose();
    }

    private async Task<Wire.Resp.RespReply> SendAsync(RespCommand command, string key) => Wire.Resp.RespReply.Parse(
        await _client.ForwardAsync(HashSlot.Of(System.Text.Encoding.ASCII.GetBytes(key)), command, _stop.Token));

    private async Task WriteAsync()
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(10));
        while (await timer.WaitForNextTickAsync(_stop.Token))
        {
            var key = $"key:{Interlocked.Increment(ref _next)}";
            if ((await SendAsync(new("SET", key, key), key)).Text == "OK")
            {
                _acknowledged.Enqueue(key);
            }
        }
    }
}
