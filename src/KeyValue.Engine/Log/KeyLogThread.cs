using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Log;

/// <summary>The WAL thread. It syncs by policy, rolls segments and deletes old ones, so that command threads do not
/// wait for the disk.</summary>
internal sealed class KeyLogThread : IDisposable
{
    private static readonly TimeSpan SyncEvery = TimeSpan.FromSeconds(1);

    private readonly KeyLog _log;
    private readonly TimeProvider _time;
    private readonly Action<IOException> _fatal;
    private readonly AutoResetEvent _wanted = new(false);
    private readonly Thread _thread;
    private volatile bool _stopping;

    /// <summary>Starts the thread. <paramref name="fatal"/> must end the process on a disk failure.</summary>
    public KeyLogThread(KeyLog log, TimeProvider time, Action<IOException> fatal)
    {
        (_log, _time, _fatal) = (log, time, fatal);
        log.Wanted = () => _wanted.Set();
        _thread = new Thread(Run) { IsBackground = true, Name = "kv-log" };
        _thread.StartAs(WorkPriority.Critical);
    }

    /// <summary>Syncs that took longer than the second between them (INFO's aof_delayed_fsync).</summary>
    public long DelayedSyncs { get; private set; }

    /// <summary>Stops the thread after its current task.</summary>
    public void Dispose()
    {
        _stopping = true;
        _wanted.Set();
        _thread.Join();
        _wanted.Dispose();
    }

    private void Run()
    {
        var synced = _time.GetTimestamp();
        try
        {
            while (!_stopping)
            {
                _wanted.WaitOne(SyncEvery);
                var due = _log.Policy == SyncPolicy.EverySecond && _time.GetElapsedTime(synced) >= SyncEvery;
                if (due)
                {
                    synced = _time.GetTimestamp();
                }

                while (_log.Begin(due) is { } task)
                {
                    Perform(task);
                    due = false;
                }
            }
        }
        catch (IOException failure)
        {
            _fatal(failure);
        }
    }

    private void Perform(WalTask task)
    {
        var started = _time.GetTimestamp();
        task.Run();
        _log.End(task);
        DelayedSyncs += _time.GetElapsedTime(started) > SyncEvery ? 1 : 0;
    }
}
