using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Text.Json;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Trefoil.Hosting;

namespace Trefoil.Toolkit;

/// <summary>A process with a large state. It takes a word on each line of its input, and answers with JSON.</summary>
internal sealed class LargeState(IReplicated<Pages> machine)
{
    private const int Clients = 32;
    private const int HotPages = 256;

    private readonly Lock _lock = new();
    private (double LongestMs, long Proposals, long Errors) _load;

    public static async Task RunAsync(string folder, int mebibytes, int port, int[] seeds)
    {
        var pages = Enumerable.Range(0, mebibytes * ((1 << 20) / Pages.Bytes))
            .Select(_ => Enumerable.Repeat((byte)1, Pages.Bytes).ToArray()).ToArray();
        GC.Collect();
        GC.Collect();
        var own = Environment.WorkingSet;

        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.Services.AddSingleton(pages).AddTrefoilCluster(options =>
        {
            (options.DataDir, options.Port) = (folder, port);
            options.Seeds = string.Join(',', seeds.Select(each => $"127.0.0.1:{each}"));
        }).AddRaft<Pages>();
        using var host = builder.Build();
        await host.StartAsync();
        var machine = host.Services.GetRequiredService<IReplicated<Pages>>();
        var state = new LargeState(machine);
        while (Console.ReadLine() is { } word)
        {
            await (word == "fill" ? state.FillAsync(pages.Length) : Task.CompletedTask);
            _ = word == "load" ? Task.WhenAll(Enumerable.Range(0, Clients).Select(state.LoadAsync)) : null;
            var health = await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync();
            var (longest, proposals, errors) = state.TakeLoad();
            using var self = Process.GetCurrentProcess();
            Console.WriteLine(JsonSerializer.Serialize(new
            {
                healthy = health.Status == HealthStatus.Healthy,
                leader = machine.IsLeader,
                term = Term(),
                snapshots = Pages.FullSnapshots,
                beyond = (self.PeakWorkingSet64 - own) >> 20,
                longest,
                proposals,
                errors,
            }));
        }
    }

    private static long Term()
    {
        var term = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "trefoil.raft.term")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => term = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return term;
    }

    private Task<byte[]> WriteAsync(int page)
    {
        var command = new byte[Pages.Bytes];
        BitConverter.TryWriteBytes(command, page);
        return machine.ProposeAsync(command);
    }

    private Task FillAsync(int pages) => Parallel.ForAsync(
        0, pages, new ParallelOptions { MaxDegreeOfParallelism = Clients }, async (page, _) => await WriteAsync(page));

    private async Task LoadAsync(int client)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(8));
        for (var page = client; await pace.WaitForNextTickAsync(); page = (page + 1) % HotPages)
        {
            var began = Stopwatch.GetTimestamp();
            Task write = WriteAsync(page);
            await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            lock (_lock)
            {
                _load.LongestMs = Math.Max(_load.LongestMs, Stopwatch.GetElapsedTime(began).TotalMilliseconds);
                _load.Proposals++;
                _load.Errors += write.IsFaulted ? 1 : 0;
            }
        }
    }

    private (double LongestMs, long Proposals, long Errors) TakeLoad()
    {
        lock (_lock)
        {
            (var taken, _load) = (_load, default);
            return taken;
        }
    }
}
