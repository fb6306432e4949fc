using Microsoft.Extensions.Logging;
using Trefoil.Storage.Files;

namespace Trefoil.Node.Lifetime;

/// <summary>Notices when the data directory's disk hangs: a write or a sync does not return.</summary>
/// <remarks>It has its own thread, because a hung disk can block any other, those of the thread pool too.</remarks>
internal sealed class DiskWatch : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly ManualResetEventSlim _stopped = new(false, spinCount: 0);
    private Thread? _thread;
    private volatile string? _stall;

    /// <summary>Raised on the watch's thread: true when the disk starts to hang, false when it recovers.</summary>
    public event Action<bool>? Changed;

    /// <summary>Raised on the watch's thread several times a second, unless the disk hangs.</summary>
    public event Action? Responds;

    /// <summary>A clause that names the hanging file; null while the disk responds.</summary>
    public string? Stall => _stall;

    public void Start(FileDisk disk, string dataDir, TimeSpan limit, ILogger log)
    {
        _thread = new Thread(Run) { IsBackground = true, Name = "disk-watch" };
        _thread.StartAs(WorkPriority.Critical);

        void Run()
        {
            while (!_stopped.Wait(Interval))
            {
                var path = disk.Pending.Advance(Interval, limit);
                if (path is null)
                {
                    Responds?.Invoke();
                }

                if (path is null == _stall is null)
                {
                    continue;
                }

                _stall = path is null ? null
                    : $"the disk hangs: '{Path.Combine(dataDir, path)}' has not answered for {limit.TotalSeconds:0.#} s";
                Changed?.Invoke(path is not null);
                if (_stall is { } stall)
                {
                    NodeLog.DiskStalled(log, stall);
                }
                else
                {
                    NodeLog.DiskResumed(log);
                }
            }
        }
    }

    public void Dispose()
    {
        _stopped.Set();
        _thread?.Join();
        _stopped.Dispose();
    }
}
