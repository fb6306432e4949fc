using Microsoft.AspNetCore.Http;

namespace Trefoil.Http;

/// <summary>Keeps requests from waiting for a disk that hangs. Thread-safe.</summary>
/// <remarks>New ones are refused. Those in progress have an unknown outcome, so their connections are closed.</remarks>
#pragma warning disable CA1001 // A token source without a timer holds nothing, and requests may still read its token.
internal sealed class DiskGate
#pragma warning restore CA1001
{
    /// <summary>Tells a gateway that the request has had no effect, and that it should prefer other nodes.</summary>
    public const string Header = "X-Trefoil-Disk-Stalled";

    private const int SpareThreads = 32;

    private volatile CancellationTokenSource _interrupt = new();
    private volatile string? _stall;
    private int _usualThreads;

    /// <summary>Why the request must be refused with 503; null if it may begin.</summary>
    /// <param name="context">The request.</param>
    /// <param name="entry">To be disposed when it ends.</param>
    public string? Enter(HttpContext context, out CancellationTokenRegistration entry)
    {
        var (interrupted, stall) = (_interrupt.Token, _stall); // in this order, so that one of them tells
        entry = stall is null ? interrupted.UnsafeRegister(static it => ((HttpContext)it!).Abort(), context) : default;
        if (stall is not null)
        {
            context.Response.Headers[Header] = "1";
        }

        return stall;
    }

    /// <summary>The disk begins to hang, for this reason. From one thread, in turn with <see cref="Open"/>.</summary>
    public void Shut(string stall)
    {
        // Requests in progress may block threads of the pool, which grows slowly. Relays and health checks need it now.
        ThreadPool.GetMinThreads(out _usualThreads, out var ports);
        ThreadPool.SetMinThreads(Math.Max(_usualThreads, ThreadPool.ThreadCount + SpareThreads), ports);
        _stall = stall;
        _ = Interlocked.Exchange(ref _interrupt, new()).CancelAsync();
    }

    public void Open()
    {
        _stall = null;
        ThreadPool.GetMinThreads(out _, out var ports);
        ThreadPool.SetMinThreads(_usualThreads, ports);
    }
}
