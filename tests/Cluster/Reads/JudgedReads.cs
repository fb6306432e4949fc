using System.Collections.Concurrent;
using Trefoil.Cluster.Failover.Network;
using Xunit;

namespace Trefoil.Cluster.Reads;

/// <summary>
/// Each machine writes and reads numbered claims and points. Every read is judged by what was acknowledged before it.
/// </summary>
internal sealed class JudgedReads : IAsyncDisposable
{
    /// <summary>A read covers so many consecutive numbers, which lie in all ranges.</summary>
    private const int Block = 50;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);

    private readonly Model[] _models =
    [
        new("claims", (client, n) => client.ClaimAsync($"r/{n / Block}/n{n}"),
            (client, block) => client.GetAsync($"/v1/query?prefix=r/{block}&limit={Block}")),
        new("points", (client, n) => client.WriteAsync($"m,s={n % Block} v=\"n{n}\" {n / Block}"),
            (client, block) => client.QueryAsync($"SELECT v FROM m WHERE time = {block}")),
    ];

    private readonly ConcurrentQueue<string> _misses = [];
    private readonly MachineClient[] _clients;
    private readonly Task _running;
    private volatile bool _isStopped;
    private int _last;
    private int _judged;
    private int _refused;
    private int _failed;

    private JudgedReads(MachineClient[] clients)
    {
        _clients = clients;

        // Reads have loops of their own, so that a node that cannot write is still read.
        _running = Task.WhenAll(
            from client in clients
            from model in _models
            from step in new Func<MachineClient, Model, Task>[] { WriteAsync, ReadNewestAsync }
            select RepeatAsync(() => step(client, model)));
    }

    public static async Task<JudgedReads> StartAsync(NetworkCluster cluster) =>
        new(await MachineClient.ForAllAsync(cluster));

    /// <summary>Call it after the faults. Reads everything once more, and returns a summary.</summary>
    public async Task<string> JudgeAsync()
    {
        _isStopped = true;
        await _running;
        var summary = $"{_judged} reads of claims and points were judged, {_refused} were refused, {_failed} failed";
        Assert.True(_judged > Math.Max(100, _refused / 2), summary);
        foreach (var model in _models)
        {
            Assert.NotEmpty(model.Acknowledged);
            for (var block = 0; block <= _last / Block; block++)
            {
                await MachineClient.AwaitCompleteAsync(() => ReadAsync(_clients[block % _clients.Length], model, block));
            }
        }

        Assert.True(_misses.IsEmpty, $"{_misses.Count} reads missed writes; the first: {_misses.FirstOrDefault()}");
        return summary;
    }

    public async ValueTask DisposeAsync()
    {
        _isStopped = true;
        Array.ForEach(_clients, client => client.Dispose());
        await _running;
    }

    private async Task RepeatAsync(Func<Task> step)
    {
        using var timer = new PeriodicTimer(Pause);
        while (await timer.WaitForNextTickAsync() && !_isStopped)
        {
            await step();
        }
    }

    private async Task WriteAsync(MachineClient client, Model model)
    {
        var number = Interlocked.Increment(ref _last);
        if (await model.Write(client, number))
        {
            model.Acknowledged.Push(number);
        }
    }

    /// <summary>Reads around the last acknowledged write, or sometimes around one of a few seconds ago.</summary>
    private async Task ReadNewestAsync(MachineClient client, Model model)
    {
        var turn = _judged + _refused + _failed;
        var age = turn % 3 == 0 ? turn % (2 * Block) : 0;
        await ReadAsync(client, model, model.Acknowledged.ElementAtOrDefault(age) / Block);
    }

    private async Task<Reply> ReadAsync(MachineClient client, Model model, int block)
    {
        var owed = model.Acknowledged.Where(number => number / Block == block).ToList();
        var reply = await model.Read(client, block);
        var isRefused = reply.Body.Contains(CutOffClients.Refusal, StringComparison.Ordinal);
        Interlocked.Increment(ref reply.IsComplete ? ref _judged : ref isRefused ? ref _refused : ref _failed);
        var missed = owed.FindAll(number => !reply.Body.Contains($"n{number}\"", StringComparison.Ordinal));
        if ((reply.IsComplete || reply.IsMarked) && missed.Count > 0)
        {
            _misses.Enqueue($"{client.Api} answered without the {model.Name} {string.Join(' ', missed)}");
        }

        return reply;
    }

    private sealed record Model(
        string Name, Func<MachineClient, int, Task<bool>> Write, Func<MachineClient, int, Task<Reply>> Read)
    {
        public ConcurrentStack<int> Acknowledged { get; } = [];
    }
}
