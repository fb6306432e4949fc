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
/// A thread inherits the nice value of the thread that starts it, and needs privileges to get a better one. So one
/// thread of the best priority starts threads for those that have a worse one.
/// </remarks>
internal static partial class Priorities
{
    private const int OfProcess = 0; // PRIO_PROCESS, which on Linux means one thread
    private const int ThisThread = 0;

    private static volatile BlockingCollection<Task>? s_starter;
    private static int s_processNice;

    [ThreadStatic]
    private static bool t_isLowered;

    /// <summary>Call it once, from a program that owns its thread pool. Until then all threads are equal.</summary>
    public static void Enable()
    {
        if (OperatingSystem.IsLinux())
        {
            s_processNice = GetNice(OfProcess, ThisThread);
            s_starter = CreateStarter();
        }
    }

    public static void StartAs(this Thread thread, WorkPriority priority) => Run(priority, thread.Start);

    /// <summary>Starts a thread that lowers itself to its priority. That is quicker than <c>StartAs</c>.</summary>
    public static void Start(string name, WorkPriority priority, Action body)
    {
        var thread = new Thread(RunLowered) { IsBackground = true, Name = name };
        var isLowerNow = s_starter is not null && GetNice(OfProcess, ThisThread) > NiceOf(priority);
        if (isLowerNow)
        {
            Run(WorkPriority.Critical, thread.UnsafeStart);
        }
        else
        {
            thread.UnsafeStart();
        }

        void RunLowered()
        {
            if (s_starter is not null)
            {
                LowerTo(priority);
            }

            body();
        }
    }

    /// <summary>Runs a short action at a priority, and waits for it. The threads that it starts inherit that.</summary>
    public static void Run(WorkPriority priority, Action action)
    {
        if (s_starter is not { } starter || GetNice(OfProcess, ThisThread) == NiceOf(priority))
        {
            action();
            return;
        }

        var task = new Task(action);
        if (priority == WorkPriority.Critical)
        {
            starter.Add(task);
        }
        else
        {
            Start("starter", priority, () => task.RunSynchronously(TaskScheduler.Default));
        }

        task.GetAwaiter().GetResult();
    }

    /// <summary>Call it when a request begins: the runtime starts the threads of its pool without asking us.</summary>
    public static void LowerPoolThread()
    {
        if (!t_isLowered && s_starter is not null && Thread.CurrentThread.IsThreadPoolThread)
        {
            t_isLowered = true;
            LowerTo(WorkPriority.Request);
        }
    }

    private static int NiceOf(WorkPriority priority) => s_processNice + (int)priority;

    /// <summary>If the system refuses, the thread keeps its priority.</summary>
    private static void LowerTo(WorkPriority priority) => _ = SetNice(OfProcess, ThisThread, NiceOf(priority));

    private static BlockingCollection<Task> CreateStarter()
    {
        BlockingCollection<Task> tasks = [];
        new Thread(Serve) { IsBackground = true, Name = "starter" }.Start();
        return tasks;

        void Serve()
        {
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
