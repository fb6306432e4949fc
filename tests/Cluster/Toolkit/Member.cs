using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Managed;
using Trefoil.Hosting;

namespace Trefoil.Cluster.Toolkit;

/// <summary>Hosts of the toolkit in this process, on real sockets and files.</summary>
internal sealed class Members : IAsyncDisposable
{
    private readonly List<Member> _all = [];

    public string Folder { get; } = Directory.CreateTempSubdirectory("trefoil-toolkit-").FullName;

    public int[] Ports { get; } = [.. Enumerable.Range(0, 8).Select(_ => Harness.Ports.Take(2))];

    /// <summary>Settings are <c>Name=value</c>. With <paramref name="raft"/> the host gets a data directory.</summary>
    public async Task<Member> StartAsync(int index, Action<ClusterBuilder>? raft, params string[] settings)
    {
        string[] usual =
        [
            $"Port={Ports[index]}", $"Seeds={string.Join(',', Ports.Take(3).Select(port => $"localhost:{port}"))}",
            .. raft is null ? [] : new[] { $"DataDir={Folder}/{index}", "RequestTimeout=00:02:00" },
            .. raft is null ? [] : PatientTimings.ForToolkit(),
        ];
        var member = new Member([.. usual, .. settings], raft);
        _all.Add(member);
        await member.Host.StartAsync();
        return member;
    }

    public Task<Member[]> StartAsync(Range indexes, Action<ClusterBuilder> raft, params string[] settings) =>
        Task.WhenAll(Ports[indexes].Select(port => StartAsync(Array.IndexOf(Ports, port), raft, settings)));

    public async ValueTask DisposeAsync()
    {
        _all.ForEach(member => member.Hooks.Open());
        await Task.WhenAll(_all.Select(member => member.StopAsync()));
        Directory.Delete(Folder, recursive: true);
    }
}

internal sealed class Member : ILoggerProvider, ILogger
{
    private readonly ConcurrentQueue<string> _log = [];
    private bool _isStopped;

    public Member(string[] settings, Action<ClusterBuilder>? raft)
    {
        var builder = Microsoft.Extensions.Hosting.Host.CreateEmptyApplicationBuilder(new());
        builder.Configuration.AddCommandLine(settings).AddInMemoryCollection();
        builder.Services.AddSingleton(Hooks);
        builder.Logging.AddProvider(this);
        var cluster = builder.Services.AddTrefoilCluster(Configuration = builder.Configuration);
        raft?.Invoke(cluster);
        Host = builder.Build();
    }

    public IHost Host { get; }

    public IConfigurationRoot Configuration { get; }

    public Hooks Hooks { get; } = new();

    public string Log => string.Join('\n', _log);

    public T Get<T>()
        where T : notnull => Host.Services.GetRequiredService<T>();

    public async Task<string> HealthAsync() =>
        (await Get<HealthCheckService>().CheckHealthAsync()).Entries["trefoil-cluster"] is var entry
            ? $"{entry.Status}: {entry.Description}"
            : "";

    public Task<string> BecomesAsync(string health) => Eventually.See(
        "the health", health, HealthAsync, seen => seen.Contains(health, StringComparison.Ordinal),
        SeededNodes.Deadline);

    public long Gauge(string name)
    {
        var (factory, seen) = (Get<IMeterFactory>(), 0L);
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Scope == factory && instrument.Name == name)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, value, _, _) => seen = value);
        listener.Start();
        listener.RecordObservableInstruments();
        return seen;
    }

    public Task LogsAsync(string text) => Eventually.See(
        "the log", text, () => Task.FromResult(Log),
        log => log.Contains(text, StringComparison.Ordinal), SeededNodes.Deadline);

    public async Task StopAsync()
    {
        if (!_isStopped)
        {
            _isStopped = true;
            await Host.StopAsync();
            Host.Dispose();
        }
    }

    ILogger ILoggerProvider.CreateLogger(string categoryName) => this;

    IDisposable? ILogger.BeginScope<TState>(TState state) => null;

    bool ILogger.IsEnabled(LogLevel logLevel) => true;

    void ILogger.Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter) =>
        _log.Enqueue($"{formatter(state, exception)} {exception?.Message}");

    void IDisposable.Dispose()
    {
    }
}
