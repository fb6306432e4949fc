using Trefoil.Security;
using Trefoil.Sharding;

namespace Trefoil.KeyValue.Relay;

/// <summary>Predicts whether a client of this node could write a key. Thread-safe.</summary>
/// <remarks>A trial connection decides if the primary may not be serving (<paramref name="isInDoubt"/>).</remarks>
internal sealed class KeyReadiness(
    PrimaryWatch watch, RelayDialer dialer, AccessControl access, TimeProvider time, Func<bool> isInDoubt)
    : IAsyncDisposable
{
    private const string NoClient = "0.0.0.0:0";
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    private readonly CancellationTokenSource _stop = new();
    private Task _running = Task.CompletedTask;
    private long _servedAt = time.GetTimestamp();

    /// <summary>Longer than an ordinary failover, which would otherwise make all nodes unready at once.</summary>
    public TimeSpan Tolerance { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Why no key can be written through this node; null if one can, or could a moment ago.</summary>
    public string? Problem =>
        IsServed || (time.GetElapsedTime(Volatile.Read(ref _servedAt)) <= Tolerance && !watch.Paths.IsStranded)
            ? null
            : $"no key can be written: {(watch.IsStandalone ? watch.Obstacle : "no shard has a primary")}";

    /// <summary>Outside standalone mode clients connect to primaries directly, so links do not matter.</summary>
    private bool IsServed => watch.IsStandalone
        ? watch.IsServing || (watch.Paths.Direct is not null && !isInDoubt())
        : watch.View.Topology is var topology && (!topology.IsManaged() || topology.Shards.Any(shard =>
            !shard.IsElecting && topology.HoldsKeys(shard) && !watch.Paths.IsDead(shard.Primary)));

    public void Start() => _running = RunAsync();

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _stop.Dispose();
    }

    private async Task RunAsync()
    {
        using var timer = new PeriodicTimer(Interval, time);
        while (await timer.WaitForNextTickAsync(_stop.Token))
        {
            if (IsServed || await ReachesPrimaryAsync())
            {
                Volatile.Write(ref _servedAt, time.GetTimestamp());
            }
        }
    }

    private async Task<bool> ReachesPrimaryAsync()
    {
        using var closed = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token);
        var search = new PrimarySearch(
            watch, time, dialer, hop => Preamble.For(access, hop, NoClient, NoClient), closed.Token);
        await search.RunAsync();
        await closed.CancelAsync();
        return search.Found is not null || IsServed;
    }
}
