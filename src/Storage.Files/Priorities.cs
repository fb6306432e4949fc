using System.Collections.Concurrent;
using System.Runtime.InteropServices;

namespace Trefoil.Storage.Files;

/// <summary>The priority of a thread. The value is added to the nice value of the process.</summary>
/// <remarks>Busy threads share a core in the proportion 6 : 2 : 1, so the lowest still makes progress.</remarks>
internal enum WorkPriority
{
    /// <summary>Heartbeats, Raft, keys, and whatever holds a lock that these need.</summary>
    Critical = 0,

    /// <summary>Queries and writes of claims and points.</summary>
    Request = 5,

    /// <summary>Repair, copies, compaction and backups.</summary>
    Background = 8,
}

/// <summary>Gives threads their <see cref="WorkPriority"/> on Linux. Thread-safe.</summary>
/// <remarks>
/// A thread inherits the nice value of the thread that starts it, and needs privileges to get a better one. So each
/// priority has one thread that starts the others.
/// </remarks>
internal static partial class Priorities
{
    private const int OfProcess = 0; // PRIO_PROCESS, which on Linux means one thread
    private const int ThisThread = 0;

    private static volatile Dictionary<WorkPriority, BlockingCollection<Task>>? s_starters;
    private static int s_processNice;

    [ThreadStatic]
    private static bool t_isLowered;

    /// <summary>Call it once, from a program that owns its thread pool. Until then all threads are equal.</summary>
    public static void Enable()
    {
        if (OperatingSystem.IsLinux())
        {
            s_processNice = GetNice(OfProcess, ThisThread);
            s_starters = Enum.GetValues<WorkPriority>().ToDictionary(priority => priority, CreateStarter);
        }
    }

    public static void StartAs(this Thread thread, WorkPriority priority) => Run(priority, thread.Start);

    /// <summary>Runs a short action at a priority, and waits for it. The threads that it starts inherit that.</summary>
    public static void Run(WorkPriority priority, Action action)
    {
        if (s_starters is not { } starters || GetNice(OfProcess, ThisThread) == NiceOf(priority))
        {
            action();
            return;
        }

        var task = new Task(action);
        starters[priority].Add(task);
        task.GetAwaiter().GetResult();
    }

    /// <summary>Call it when a request begins: the runtime starts the threads of its pool without asking us.</summary>
    public static void LowerPoolThread()
    {
        if (!t_isLowered && s_starters is not null && Thread.CurrentThread.IsThreadPoolThread)
        {
            t_isLowered = true;
            LowerTo(WorkPriority.Request);
        }
    }

    private static int NiceOf(WorkPriority priority) => s_processNice + (int)priority;

    /// <summary>If the system refuses, the thread keeps its priority.</summary>
    private static void LowerTo(WorkPriority priority) => _ = SetNice(OfProcess, ThisThread, NiceOf(priority));

    private static BlockingCollection<Task> CreateStarter(WorkPriority priority)
    {
        BlockingCollection<Task> tasks = [];
        new Thread(Serve) { IsBackground = true, Name = "starter" }.Start();
        return tasks;

        void Serve()
        {
            LowerTo(priority);
            foreach (var task in tasks.GetConsumingEnumerable())
            {
                task.RunSynchronously(TaskScheduler.Default);
            }
        }
    }

    [LibraryImport("libc", EntryPoint = "getpriority")]
    private static partial int GetNice(int kind, int id);

    [LibraryImport("libc", EntryPoint = "setpriority")]
    private static partial int SetNice(int kind, int id, int nice);
}
