using Trefoil.Storage.Files;

namespace Trefoil.Hosting.Threads;

/// <summary>A thread for jobs that may block for any time, which it runs in order.</summary>
/// <param name="name">The thread's name.</param>
/// <param name="failed">A job has thrown before <see cref="Stop"/>. No other follows.</param>
internal sealed class WorkThread(string name, Action<Exception> failed)
{
    private static readonly TimeSpan StopTime = TimeSpan.FromSeconds(1);

    private readonly Inbox<Action> _inbox = new(int.MaxValue); // The core limits how much it asks for.
    private Thread? _thread;
    private volatile bool _isStopped;

    public void Start() =>
        (_thread = new Thread(Run) { IsBackground = true, Name = name }).StartAs(WorkPriority.Critical);

    public void Post(Action job) => _inbox.Post(job);

    /// <summary>Drops the waiting jobs, and waits briefly for the one that runs.</summary>
    public void Stop()
    {
        _isStopped = true;
        _inbox.Stop();
        _thread?.Join(StopTime);
    }

    private void Run()
    {
        List<Action> jobs = [];
        try
        {
            while (_inbox.Take(jobs, patience: null, most: 1))
            {
                jobs[0]();
            }
        }
        catch (Exception error)
        {
            if (!_isStopped)
            {
                failed(error);
            }
        }
    }
}
