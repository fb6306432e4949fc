using System.Collections.Concurrent;
using System.Globalization;
using System.Net.Sockets;
using Trefoil.Cluster.Failover.Load;
using Trefoil.Cluster.Harness;
using Trefoil.Primitives;

namespace Trefoil.Cluster.Failover.Unbroken;

/// <summary>Fifty connections that count, append, run transactions and scripts, and wait for elements.</summary>
/// <remarks>Every reply is checked. After an error a client connects again and repeats its commands, as ioredis does.
/// </remarks>
internal sealed class BusyClients : IAsyncDisposable
{
    public const int Count = 50;

    private static readonly TimeSpan Deadline = TimeSpan.FromSeconds(90);

    private readonly CancellationTokenSource _stop = new();
    private readonly BusyClient[] _clients;
    private readonly Task[] _threads;
    private long _sharedStarted;
    private long _sharedSeen;

    /// <param name="addressOf">Where a client connects, by its number. It moves there between two commands.</param>
    /// <param name="makeSocket">Decides the network.</param>
    /// <param name="replyTimeout">After this a client gives its connection up.</param>
    public BusyClients(Func<int, HostPort> addressOf, Func<Socket> makeSocket, TimeSpan replyTimeout)
    {
        var options = new LoadOptions { ReplyTimeout = replyTimeout, ConnectTimeout = replyTimeout };
        (AddressOf, Open) = (addressOf, address => LoadConnection.Open(address, makeSocket, options));
        using (var loader = Open(addressOf(0))!)
        {
            Sha = loader.Call(["SCRIPT", "LOAD", BusyClient.Script])![0].Text!;
        }

        _clients = [.. Enumerable.Range(0, Count).Select(number => new BusyClient(this, number))];
        _threads = Array.ConvertAll(_clients, client => Task.Factory.StartNew(
            () => client.Run(_stop.Token), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default));
    }

    public Func<int, HostPort> AddressOf { get; }

    public Func<HostPort, LoadConnection?> Open { get; }

    /// <summary>The clients pause between rounds, and leave the cores to a node that starts.</summary>
    public bool IsResting { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    /// <summary>Of a script that another connection has loaded, and that is closed now.</summary>
    public string Sha { get; }

    /// <summary>Error replies and closed connections.</summary>
    public ConcurrentQueue<string> Errors { get; } = [];

    /// <summary>Replies that show a write that ran more than once.</summary>
    public ConcurrentQueue<string> Doubled { get; } = [];

    /// <summary>Replies that show a lost write, or an order that is not linearizable.</summary>
    public ConcurrentQueue<string> Wrong { get; } = [];

    public ConcurrentDictionary<string, bool> Pushed { get; } = [];

    public ConcurrentDictionary<string, bool> Popped { get; } = [];

    public ConcurrentDictionary<long, bool> SharedValues { get; } = [];

    public long Commands => _clients.Sum(client => client.Commands);

    /// <summary>The highest value of the shared counter that a client has got. Any later command must see it.</summary>
    public long SharedSeen => Interlocked.Read(ref _sharedSeen);

    /// <summary>The number of increments of the shared counter that were sent.</summary>
    public long SharedStarted => Interlocked.Read(ref _sharedStarted);

    public void StartShared(int increments) => Interlocked.Add(ref _sharedStarted, increments);

    public void SeeShared(long value)
    {
        for (var seen = SharedSeen; seen < value; seen = SharedSeen)
        {
            Interlocked.CompareExchange(ref _sharedSeen, value, seen);
        }
    }

    /// <summary>Waits until each client has begun and finished a round, at its current address.</summary>
    public Task AdvanceAsync()
    {
        var goals = Array.ConvertAll(_clients, client => client.Rounds + 2);
        return Eventually.See(
            "the clients that have not advanced", "none",
            () => Task.FromResult(_threads.Any(thread => thread.IsFaulted) ? "" : string.Join(
                ' ', Enumerable.Range(0, Count).Where(number => _clients[number].Rounds < goals[number]))),
            late => late.Length == 0, Deadline);
    }

    /// <summary>Stops the clients, and compares what they were told with what is stored.</summary>
    public async Task FinishAsync()
    {
        await DisposeAsync();
        using var reader = Open(AddressOf(0))!;
        var replies = reader.Call(["GET", "shared"], ["LRANGE", "queue", "0", "-1"])!;
        if (long.Parse(replies[0].Text!, CultureInfo.InvariantCulture) is var stored && stored != SharedValues.Count)
        {
            Wrong.Enqueue($"the shared counter is {stored} after {SharedValues.Count} increments");
        }

        foreach (var element in replies[1].Items!.Select(item => item.Text!).Where(text => !Popped.TryAdd(text, true)))
        {
            Doubled.Enqueue($"the element {element} is in the queue once more");
        }

        foreach (var element in Pushed.Keys.Where(element => !Popped.ContainsKey(element)))
        {
            Wrong.Enqueue($"the element {element} is lost");
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (!_stop.IsCancellationRequested)
        {
            await _stop.CancelAsync();
            await Task.WhenAll(_threads);
            _stop.Dispose();
        }
    }
}
