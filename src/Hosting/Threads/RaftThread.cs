using Trefoil.Consensus;
using Trefoil.Primitives;
using Trefoil.Storage.Files;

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
    private ulong _reportedRefusals;

    /// <summary>When the core next needs a round without an input.</summary>
    public required Func<TimeSpan> Deadline { get; init; }

    /// <summary>Handles the inputs, ticks the core at the given time, and performs its effects.</summary>
    public required Action<TimeSpan, List<TInput>> Round { get; init; }

    /// <summary>A round took this long, which others may take for a failure.</summary>
    public required Action<TimeSpan> Late { get; init; }

    /// <summary>The counters of the core's Raft; null while it has none.</summary>
    public required Func<RaftCounters?> Counters { get; init; }

    /// <summary>Gets a warning about invalid messages, each time that their number has doubled.</summary>
    public required Action<string> Refused { get; init; }

    /// <summary>Raft messages that were refused as invalid. Any thread.</summary>
    public long RefusedMessages { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <summary>A write or an invariant has failed, or a committed entry cannot be applied. No round follows.</summary>
    public required Action<Exception> Fatal { get; init; }

    public TimeSpan Now => time.GetElapsedTime(_start);

    public long TimestampOf(TimeSpan instant) => _start + (long)(instant.TotalSeconds * time.TimestampFrequency);

    public void Start() =>
        (_thread = new Thread(Run) { IsBackground = true, Name = name, Priority = ThreadPriority.AboveNormal })
            .StartAs(WorkPriority.Critical);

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
                ReportRefusals();
                if (Now - began is var took && took > LateAfter)
                {
                    Late(took);
                }
            }
        }
        catch (Exception failure) when (failure is IOException or UnknownFormat or InvariantViolation)
        {
            Fatal(failure);
        }
    }

    private void ReportRefusals()
    {
        if (Counters() is not { Refused: > 0 and var refused } counters)
        {
            return;
        }

        RefusedMessages = (long)refused;
        if (refused >= 2 * _reportedRefusals)
        {
            _reportedRefusals = refused;
            Refused($"Raft has refused {refused} invalid messages, of which {counters.CommittedContradicted} contradict "
                + "committed entries. Another member is faulty or has damaged data: look at the leader's log");
        }
    }
}
