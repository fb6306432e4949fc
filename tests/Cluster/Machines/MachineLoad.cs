using System.Diagnostics;
using Trefoil.Client;
using Trefoil.Cluster.Harness;
using Trefoil.Cluster.Lifecycle;
using Trefoil.Cluster.Managed;
using Trefoil.Primitives;
using static Trefoil.Cluster.Managed.SeededNodes;

namespace Trefoil.Cluster.Machines;

/// <summary>Times without an acknowledged key.</summary>
/// <param name="Cluster">Through any node.</param>
/// <param name="Client">For the client that waited longest.</param>
internal readonly record struct Pauses(TimeSpan Cluster, TimeSpan Client);

/// <summary>A client of each data model at each node. None waits for another, and each outlives failures.</summary>
internal sealed class MachineLoad : IAsyncDisposable
{
    private static readonly TimeSpan KeyPace = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan RequestPace = TimeSpan.FromMilliseconds(100);

    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _gate = new();
    private readonly Dictionary<SeededNode, int[]> _written;
    private readonly Ledger _ledger;
    private readonly Task _running;
    private readonly Dictionary<SeededNode, TimeSpan> _lastKeyAt;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private Pauses _longest;

    public MachineLoad(Ledger ledger, IReadOnlyList<SeededNode> nodes)
    {
        (_ledger, _written) = (ledger, nodes.ToDictionary(node => node, _ => new int[3]));
        _lastKeyAt = nodes.ToDictionary(node => node, _ => TimeSpan.Zero);
        _running = Task.WhenAll(nodes.SelectMany(node => new[]
        {
            WriteKeysAsync(node),
            RepeatAsync(node, Model.Claims, () => ledger.WriteClaimAsync(node)),
            RepeatAsync(node, Model.Points, () => ledger.WritePointAsync(node, "quorum")),
        }));
    }

    private enum Model
    {
        Keys,
        Claims,
        Points,
    }

    /// <summary>The longest pauses that have ended since the last call.</summary>
    public Pauses TakePauses()
    {
        lock (_gate)
        {
            (var longest, _longest) = (_longest, default);
            return longest;
        }
    }

    /// <summary>Waits until each of the nodes has acknowledged so many more keys.</summary>
    public Task AwaitKeysAsync(int count, params IEnumerable<SeededNode> nodes) => AwaitAsync(Model.Keys, count, nodes);

    /// <summary>Waits until each of the nodes has acknowledged more writes of every model.</summary>
    public Task AwaitWritesAsync(params IReadOnlyList<SeededNode> nodes) => Task.WhenAll(
        AwaitKeysAsync(20, nodes), AwaitAsync(Model.Claims, 3, nodes), AwaitAsync(Model.Points, 3, nodes));

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
        _stop.Dispose();
    }

    private Task<int[]> AwaitAsync(Model model, int count, IEnumerable<SeededNode> nodes) => Task.WhenAll(nodes.Select(node =>
    {
        var before = Written(node, model);
        return Eventually.See(
            $"{model} through {node.Port}", $"{count} writes", () => Task.FromResult(Written(node, model) - before),
            written => written >= count, Deadline);
    }));

    private int Written(SeededNode node, Model model) => Volatile.Read(ref _written[node][(int)model]);

    private async Task RepeatAsync(SeededNode node, Model model, Func<Task<bool>> write)
    {
        using var timer = new PeriodicTimer(RequestPace);
        while (!_stop.IsCancellationRequested && await timer.WaitForNextTickAsync())
        {
            Interlocked.Add(ref _written[node][(int)model], await write() ? 1 : 0);
        }
    }

    /// <summary>Keeps its connection until a write fails, and has no time limit, as many clients do.</summary>
    private async Task WriteKeysAsync(SeededNode node)
    {
        using var timer = new PeriodicTimer(KeyPace);
        var stopped = new TaskCompletionSource<bool>();
        await using var registration = _stop.Token.Register(() => stopped.SetResult(false));
        while (!_stop.IsCancellationRequested && await timer.WaitForNextTickAsync())
        {
            var (connection, _) = await RespConnection.ConnectAsync(
                new HostPort("127.0.0.1", node.Port), Deadline, TimeProvider.System, CancellationToken.None);
            await using var owned = connection;
            while (connection is not null && await await Task.WhenAny(stopped.Task, _ledger.WriteKeyAsync(connection)))
            {
                CountKey(node);
                await timer.WaitForNextTickAsync();
            }
        }
    }

    private void CountKey(SeededNode node)
    {
        lock (_gate)
        {
            var now = _clock.Elapsed;
            _longest = new Pauses(
                new[] { _longest.Cluster, now - _lastKeyAt.Values.Max() }.Max(),
                new[] { _longest.Client, now - _lastKeyAt[node] }.Max());
            _lastKeyAt[node] = now;
            _written[node][(int)Model.Keys]++;
        }
    }
}
