using Trefoil.Primitives;

namespace Trefoil.Hosting.Threads;

/// <summary>The thread of a Raft core. Each round takes the waiting inputs, which then share one sync.</summary>
/// <param name="name">The thread's name.</param>
/// <param name="time">A monotonic clock. The core's time is zero when this object is made.</param>
internal sealed class RaftThread<TInput>(string name, TimeProvider time)
{
    private const int MaxInbox = 16384;
    private const int MaxBatch = 512;
    private static readonly TimeSpan LateAfter = TimeSpan.FromMilliseconds(200);

    private readonly Inbox<TInput> _inbox = new(MaxInbox);
    private readonly long _start = time.GetTimestamp();
    private Thread? _thread;

    /// <summary>When the core next needs a round without an input.</summary>
    public required Func<TimeSpan> Deadline { get; init; }

    /// <summary>Handles the inputs, ticks the core at the given time, and performs its effects.</summary>
    public required Action<TimeSpan, List<TInput>> Round { get; init; }

    /// <summary>A round took this long, which others may take for a failure.</summary>
    public required Action<TimeSpan> Late { get; init; }

    /// <summary>A write is not durable, or a committed entry cannot be applied. No round follows.</summary>
    public required Action<Exception> Fatal { get; init; }

    public TimeSpan Now => time.GetElapsedTime(_start);

    public long TimestampOf(TimeSpan instant) => _start + (long)(instant.TotalSeconds * time.TimestampFrequency);

    public void Start() =>
        (_thread = new Thread(Run) { IsBackground = true, Name = name, Priority = ThreadPriority.AboveNormal }).Start();

    /// <summary>Any thread. False once stopped, or if the input may be dropped and too many are waiting.</summary>
    public bool Post(TInput input, bool mayDrop = true) => _inbox.Post(input, mayDrop);

    /// <summary>True if the thread was running and has ended, so that the caller may use its store.</summary>
    public bool Stop()
    {
        var wasRunning = _thread is { IsAlive: true };
        _inbox.Stop();
        return wasRunning && _thread!.Join(TimeSpan.FromSeconds(5));
    }

    private void Run()
    {
        var batch = new List<TInput>(MaxBatch);
        try
        {
            while (_inbox.Take(batch, Deadline() - Now, MaxBatch))
            {
                var began = Now;
                Round(began, batch);
                if (Now - began is var took && took > LateAfter)
                {
                    Late(took);
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnknownFormat)
        {
            Fatal(failure);
        }
    }
}
