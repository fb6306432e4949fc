using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Trefoil.Cluster.Failover.Clients;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using Xunit;

namespace Trefoil.Cluster.Failover.Unbroken;

/// <summary>The part <c>once</c> of <c>./build.sh bench failover</c>: what busy connections notice of a failover.</summary>
[Interop]
public sealed class UnbrokenBench
{
    private const int ManyConnections = 9000;

    /// <summary>Valkey's clients must give a frozen primary up by themselves.</summary>
    private static readonly TimeSpan Impatience = TimeSpan.FromSeconds(2);

    [Fact(Explicit = true)]
    public async Task Errors_beside_Valkey()
    {
        using (var trefoil = new TrefoilContender(isSharded: false))
        {
            var primary = 0;
            await CountAsync(
                trefoil, SeededNodes.Deadline, settled => primary = settled,
                client => trefoil.Nodes[(primary + 1 + (client / 12 % 2)) % 3].Port);
        }

        using var valkey = new ValkeyContender(downAfterMs: 1000);
        var port = 0;
        using var stop = new CancellationTokenSource();
        var following = FollowAsync();
        await CountAsync(valkey, Impatience, settled => port = valkey.PortOf(settled), _ => port);
        await stop.CancelAsync();
        await following;

        async Task FollowAsync()
        {
            using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
            while (await timer.WaitForNextTickAsync() && !stop.IsCancellationRequested)
            {
                port = await valkey.LocateAsync() is > 0 and var found ? found : port;
            }
        }
    }

    /// <summary>One client writes all the time. Each of the others sends a write right after the kill, or stays idle.</summary>
    [Theory(Explicit = true)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Many_connections(bool allWrite)
    {
        using var trefoil = new TrefoilContender(isSharded: false);
        var results = new List<(TimeSpan Pause, TimeSpan Last, int Closed)>();
        while (results.Count < Math.Min(5, FailoverBench.Rounds))
        {
            var primary = await trefoil.SettleAsync();
            var sockets = await ConnectAsync([.. trefoil.Nodes.All.Where((_, node) => node != primary)]);
            await using var writer = trefoil.Write(primary);
            await writer.BeatsAsync();
            await PauseBench.CalmAsync();
            var since = Stopwatch.GetTimestamp();
            await trefoil.SignalAsync(primary, "-KILL");
            await (allWrite ? Task.CompletedTask : writer.BeatsAsync());
            await (allWrite ? Task.CompletedTask : PauseBench.CalmAsync());
            var closed = (await Task.WhenAll(sockets.Select(WritesAsync))).Count(writes => !writes);
            var last = Stopwatch.GetElapsedTime(since);
            await writer.BeatsAsync();
            results.Add((writer.PauseSince(since), last, closed));
            sockets.ForEach(socket => socket.Dispose());
            await trefoil.ReapAsync(primary);
        }

        FailoverBench.Row(
            $"{ManyConnections} connections that {(allWrite ? "all write" : "are idle")}",
            $"pause {Spread(results.Select(each => each.Pause))}",
            allWrite ? $"last reply after {Spread(results.Select(each => each.Last))}" : "",
            $"{results.Sum(each => each.Closed)} closed");
    }

    private static string Spread(IEnumerable<TimeSpan> times) => times.Order().ToList() is var sorted
        ? $"{FailoverBench.Ms(sorted[sorted.Count / 2])} / {FailoverBench.Ms(sorted[^1])} ms"
        : "";

    private static async Task<List<Socket>> ConnectAsync(SeededNode[] nodes)
    {
        var sockets = new List<Socket>();
        while (sockets.Count < ManyConnections)
        {
            sockets.AddRange(await Task.WhenAll(Enumerable.Range(0, 100).Select(async number =>
            {
                var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                await socket.ConnectAsync(IPAddress.Loopback, nodes[number % nodes.Length].Port);
                Assert.True(await WritesAsync(socket));
                return socket;
            })));
        }

        return sockets;
    }

    private static async Task<bool> WritesAsync(Socket socket)
    {
        try
        {
            var reply = new byte[64];
            await socket.SendAsync("INCR many\r\n"u8.ToArray());
            return await socket.ReceiveAsync(reply) > 0 && reply[0] == ':';
        }
        catch (SocketException)
        {
            return false;
        }
    }

    private static async Task CountAsync(IContender store, TimeSpan timeout, Action<int> settled, Func<int, int> portOf)
    {
        settled(await store.SettleAsync());
        await using var clients = new BusyClients(
            client => new HostPort("127.0.0.1", portOf(client)),
            () => new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp), timeout);
        for (var round = 0; round < FailoverBench.Rounds; round++)
        {
            var (primary, isKill) = (await store.SettleAsync(), round % 2 == 0);
            settled(primary);
            await clients.AdvanceAsync();
            await store.SignalAsync(primary, isKill ? "-KILL" : "-STOP");
            await clients.AdvanceAsync();
            await (isKill ? store.ReapAsync(primary) : store.SignalAsync(primary, "-CONT"));
        }

        settled(await store.SettleAsync());
        await clients.FinishAsync();
        FailoverBench.Row(
            store.Name, $"{FailoverBench.Rounds} kills and freezes, {clients.Commands} commands",
            $"{clients.Errors.Count} errors", $"{clients.Doubled.Count} doubled", $"{clients.Wrong.Count} lost or out of order");
    }
}
