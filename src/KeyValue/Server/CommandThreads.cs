namespace Trefoil.KeyValue.Server;

/// <summary>The threads that run commands, and how many clients each has.</summary>
internal sealed class CommandThreads(int count)
{
    /// <summary>The most that can be configured.</summary>
    public const int Max = 64;

    /// <summary>The most by default: all threads append to one log.</summary>
    private const int MaxByDefault = 8;

    private readonly int[] _clients = new int[count];
    private int _last = count - 1;

    public int Count => _clients.Length;

    /// <summary>Held while a thread admits a client, so that <c>maxclients</c> is exact.</summary>
    public Lock Admission { get; } = new();

    public StreamPorts Ports { get; } = new();

    /// <summary>Half of the cores. The others are left to the kernel's network stack, replication and the log.</summary>
    public static int DefaultFor(int cores) => Math.Clamp(cores / 2, 1, MaxByDefault);

    public int ClientsOf(int thread) => Volatile.Read(ref _clients[thread]);

    /// <summary>Gives a new client to the thread with the fewest, in turn among equals. One caller at a time.</summary>
    public int Assign()
    {
        var best = (_last + 1) % Count;
        for (var step = 2; step <= Count; step++)
        {
            var thread = (_last + step) % Count;
            best = ClientsOf(thread) < ClientsOf(best) ? thread : best;
        }

        Add(best);
        return _last = best;
    }

    public void Add(int thread) => Interlocked.Increment(ref _clients[thread]);

    /// <summary>A client of this thread is gone.</summary>
    public void Release(int thread) => Interlocked.Decrement(ref _clients[thread]);
}
