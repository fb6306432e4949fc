using System.Diagnostics;
using System.Net;
using System.Text.Json;

namespace Trefoil.Toolkit;

/// <summary>Calls etcd's Put with requests of 100 bytes, and prints its figures as JSON.</summary>
internal static class PutClient
{
    public const string Path = "/etcdserverpb.KV/Put";

    private const int KeyBytes = 8, ValueBytes = 88;

    private static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false });

    /// <summary>Each client waits for its answer. The first third of the time is warm-up.</summary>
    public static async Task LoadAsync(int port, int clients, int seconds)
    {
        var (clock, warm, errors) = (Stopwatch.StartNew(), TimeSpan.FromSeconds(seconds / 3.0), 0);
        var all = await Task.WhenAll(Enumerable.Range(0, clients).Select(async client =>
        {
            List<double> times = [];
            for (var began = clock.Elapsed; began.TotalSeconds < seconds; began = clock.Elapsed)
            {
                if (!await TryPutAsync(port, client, CancellationToken.None))
                {
                    Interlocked.Increment(ref errors);
                }
                else if (began > warm)
                {
                    times.Add((clock.Elapsed - began).TotalMilliseconds);
                }
            }

            return times;
        }));
        var sorted = all.SelectMany(times => times).DefaultIfEmpty().Order().ToList();
        Console.WriteLine(JsonSerializer.Serialize(new
        {
            rate = sorted.Count / (clock.Elapsed - warm).TotalSeconds,
            p50 = sorted[sorted.Count / 2],
            p99 = sorted[sorted.Count * 99 / 100],
            errors,
        }));
    }

    /// <summary>Kills the leader, and then starts a call at each survivor every 5 ms until one succeeds.</summary>
    public static async Task KillAsync(int pid, int[] survivors)
    {
        using var stop = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        for (var i = 0; i < 20; i++)
        {
            await Task.WhenAll(survivors.Select(port => TryPutAsync(port, 0, stop.Token)));
        }

        using var leader = Process.GetProcessById(pid);
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
        var served = new TaskCompletionSource<double>();
        var clock = Stopwatch.StartNew();
        leader.Kill();
        while (await timer.WaitForNextTickAsync(stop.Token) && !served.Task.IsCompleted)
        {
            Array.ForEach(survivors, port => _ = TryAsync(port));
        }

        Console.WriteLine(JsonSerializer.Serialize(new { ms = await served.Task }));

        async Task TryAsync(int port)
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromMilliseconds(250));
            _ = await TryPutAsync(port, 0, patience.Token) && served.TrySetResult(clock.Elapsed.TotalMilliseconds);
        }
    }

    private static async Task<bool> TryPutAsync(int port, long key, CancellationToken cancellation)
    {
        byte[] body =
        [
            0, 0, 0, 0, KeyBytes + ValueBytes + 4,
            0x0A, KeyBytes, .. BitConverter.GetBytes(key), 0x12, ValueBytes, .. new byte[ValueBytes],
        ];
        using var request = new HttpRequestMessage(HttpMethod.Post, $"http://127.0.0.1:{port}{Path}")
        {
            Version = HttpVersion.Version20,
            VersionPolicy = HttpVersionPolicy.RequestVersionExact,
            Content = new ByteArrayContent(body) { Headers = { ContentType = new("application/grpc") } },
        };
        try
        {
            using var response = await Http.SendAsync(request, cancellation);
            return response.TrailingHeaders.TryGetValues("grpc-status", out var status) && status.First() == "0";
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return false;
        }
    }
}
