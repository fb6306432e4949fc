using System.Globalization;
using System.Net.Sockets;
using System.Security.Authentication;
using Xunit;

namespace Trefoil.Cluster.Relay;

/// <summary>Clients that take turns, under a lock in the server, to add one to a counter.</summary>
/// <remarks>The lock outlasts the test, so only the server's guarantees keep a second holder out, and no clock does.</remarks>
internal sealed class LockedCounter(SecuredCluster cluster)
{
    private const string Unlock =
        "if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end";

    private int _holders;
    private int _count;
    private int _unknown;

    /// <summary>Increments that are known to have happened.</summary>
    public int Count => Volatile.Read(ref _count);

    /// <summary>Commands that were sent and never answered.</summary>
    public int Unknown => Volatile.Read(ref _unknown);

    /// <summary>One client, which starts at this node and moves to the next address whenever it loses its connection.</summary>
    public async Task RunAsync(int node, CancellationToken stop)
    {
        using var client = new Reconnecting(this, cluster, node);
        for (var turn = 0; !stop.IsCancellationRequested; turn++)
        {
            var token = $"{node}:{turn}";
            var taken = await client.TryAsync("SET", "lock", token, "NX", "PX", "3600000");
            if (taken != "OK" && (taken is not null || await client.RepeatAsync("GET", "lock") != token))
            {
                await client.PauseAsync();
                continue;
            }

            Assert.True(Interlocked.Increment(ref _holders) == 1, "two clients hold the lock");
            await IncrementAsync(client);
            Interlocked.Decrement(ref _holders);
            var released = await client.TryAsync("EVAL", Unlock, "1", "lock", token);
            Assert.True(released is null or "1", "a holder's lock was gone");
            if (released is null)
            {
                await client.RepeatAsync("EVAL", Unlock, "1", "lock", token);
            }

            await client.PauseAsync();
        }
    }

    private static string Text(int number) => number.ToString(CultureInfo.InvariantCulture);

    /// <summary>INCR shows a repetition, which a SET would hide.</summary>
    private async Task IncrementAsync(Reconnecting client)
    {
        var before = Text(Count);
        Assert.Equal(before, await client.RepeatAsync("GET", "counter"));
        string after;
        do
        {
            after = await client.TryAsync("INCR", "counter") ?? await client.RepeatAsync("GET", "counter");
        }
        while (after == before);

        Assert.Equal(Text(Interlocked.Increment(ref _count)), after);
    }

    private sealed class Reconnecting(LockedCounter counter, SecuredCluster cluster, int next) : IDisposable
    {
        private readonly PeriodicTimer _backOff = new(TimeSpan.FromMilliseconds(5));
        private PlainClient? _client;

        public ValueTask<bool> PauseAsync() => _backOff.WaitForNextTickAsync();

        /// <summary>The reply; null if it is unknown whether the command ran.</summary>
        public async Task<string?> TryAsync(params string[] command)
        {
            while (_client is null)
            {
                await ConnectAsync();
            }

            try
            {
                var reply = await _client.CallAsync(command);
                if (!reply.StartsWith('-'))
                {
                    return reply;
                }

                Assert.Matches("^-(CLUSTERDOWN|TRYAGAIN)", reply);
            }
            catch (IOException)
            {
                Interlocked.Increment(ref counter._unknown);
            }

            Drop();
            return null;
        }

        /// <summary>For a command that does no harm if it runs twice.</summary>
        public async Task<string> RepeatAsync(params string[] command) => await TryAsync(command) ?? await RepeatAsync(command);

        public void Dispose()
        {
            Drop();
            _backOff.Dispose();
        }

        private async Task ConnectAsync()
        {
            _client = new();
            try
            {
                await _client.ConnectAsync(cluster.Nodes[next++ % 3].Port, cluster);
                if (await _client.CallAsync(SecuredCluster.Login) == "OK")
                {
                    return;
                }
            }
            catch (Exception error) when (error is IOException or SocketException or AuthenticationException)
            {
                // That node is down.
            }

            Drop();
            Assert.True(await PauseAsync() && cluster.Nodes.All.Any(node => node.IsRunning), "the cluster is gone");
        }

        private void Drop()
        {
            _client?.Dispose();
            _client = null;
        }
    }
}
