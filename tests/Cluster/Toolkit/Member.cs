using System.Collections.Concurrent;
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

    public int[] Ports { get; } = [.. Enumerable.Range(0, 4).Select(_ => Harness.Ports.Take(2))];

    /// <summary>Settings are <c>Name=value</c>. With <paramref name="raft"/> the host gets a data directory.</summary>
    public async Task<Member> StartAsync(int index, Action<ClusterBuilder>? raft, params string[] settings)
    {
        string[] usual =
        [
            $"Port={Ports[index]}", $"Seeds={string.Join(',', Ports.Take(3).Select(port => $"localhost:{port}"))}",
            .. raft is null ? [] : new[] { $"DataDir={Folder}/{index}", "RequestTimeout=00:02:00" },
        ];
        var member = new Member([.. usual, .. settings], raft);
        _all.Add(member);
        await member.Host.StartAsync();
        return member;
    }

    public async ValueTask DisposeAsync()
    {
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
        builder.Logging.AddProvider(this);
        var cluster = builder.Services.AddTrefoilCluster(Configuration = builder.Configuration);
        raft?.Invoke(cluster);
        Host = builder.Build();
    }

    public IHost Host { get; }

    public IConfigurationRoot Configuration { get; }

    public T Get<T>()
        where T : notnull => Host.Services.GetRequiredService<T>();

    public async Task<string> HealthAsync() =>
        (await Get<HealthCheckService>().CheckHealthAsync()).Entries["trefoil-cluster"] is var entry
            ? $"{entry.Status}: {entry.Description}"
            : "";

    public Task LogsAsync(string text) => Eventually.See(
        "the log", text, () => Task.FromResult(string.Join('\n', _log)),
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
