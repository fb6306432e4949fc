using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Frees data removed from the store: after the current command, and in the background if large.</summary>
internal static class Garbage
{
    /// <summary>A value of more bytes than this may have too many parts to free while a client waits.</summary>
    private const int InlineBytes = 32 << 10;

    private static readonly ConcurrentQueue<Action> Pending = new();
    private static int _pendingCount;

    [ThreadStatic]
    private static int _depth;

    [ThreadStatic]
    private static bool _hasRetired;

    [ThreadStatic]
    private static List<Entry>? _retired;

    /// <summary>The number of values and slots queued for the background thread.</summary>
    public static int PendingCount => Volatile.Read(ref _pendingCount);

    /// <summary>Until the scope ends, handles to what this thread retires stay valid. Scopes nest.</summary>
    public static Scope Defer()
    {
        _depth++;
        return default;
    }

    /// <summary>Takes ownership of an entry that is not in any index.</summary>
    public static void Retire(Entry entry)
    {
        if (_depth == 0)
        {
            Free(entry);
            return;
        }

        (_retired ??= []).Add(entry);
        _hasRetired = true;
    }

    /// <summary>A command's intermediate result, which is freed when the command ends.</summary>
    public static T Temporary<T>(T value)
        where T : struct, IKeyedValue<T>
    {
        HeapChecks.Require(_depth > 0, "a temporary value was made outside a command");
        Retire(value.Entry);
        return value;
    }

    /// <summary>Takes ownership of a slot's index and its entries. No handle to them may be in use.</summary>
    public static void Retire(HashIndex index)
    {
        if (index.Count > 0)
        {
            FreeLater(index);
        }
    }

    /// <summary>Frees a part of a value, of the given size. No handle to it may be in use.</summary>
    public static void Free(long bytes, Action free)
    {
        if (bytes <= InlineBytes)
        {
            free();
        }
        else
        {
            Post(free);
        }
    }

    /// <summary>Blocks until all that has been handed to the background thread is freed.</summary>
    public static void Drain()
    {
        var done = new TaskCompletionSource();
        Post(done.SetResult);
        done.Task.Wait();
    }

    private static void Free(Entry entry)
    {
        if (entry.Type == EntryType.String && entry.Bytes <= SizeClass.Largest)
        {
            entry.Free();
        }
        else if (KeyedValue.BytesOf(entry) <= InlineBytes)
        {
            KeyedValue.Free(entry);
        }
        else
        {
            FreeLater(entry);
        }
    }

    private static void FreeLater(Entry entry) => Post(() => KeyedValue.Free(entry));

    private static void FreeLater(HashIndex index) => Post(() =>
    {
        foreach (var entry in index)
        {
            KeyedValue.Free(entry);
        }

        index.Free();
    });

    /// <summary>Runs work on one thread at a time, outside the pool, which a large flush would stall.</summary>
    private static void Post(Action work)
    {
        if (HeapChecks.FreesAtOnce)
        {
            work();
            return;
        }

        Pending.Enqueue(work);
        if (Interlocked.Increment(ref _pendingCount) == 1)
        {
            Worker.Wake.Release();
        }
    }

    internal readonly ref struct Scope
    {
        [SuppressMessage("Performance", "CA1822", Justification = "For using.")]
        public void Dispose()
        {
            if (--_depth == 0 && _hasRetired)
            {
                var retired = _retired!;
                (_hasRetired, _retired) = (false, null);
                retired.ForEach(Free);
                retired.Clear();
                _retired = retired.Capacity > 1024 ? null : retired;
            }
        }
    }

    private static class Worker
    {
        public static readonly SemaphoreSlim Wake = Start();

        private static SemaphoreSlim Start()
        {
            var wake = new SemaphoreSlim(0);
            new Thread(() => Run(wake)) { IsBackground = true, Name = "lazy free" }.UnsafeStart();
            return wake;
        }

        private static void Run(SemaphoreSlim wake)
        {
            while (true)
            {
                wake.Wait();
                do
                {
                    Pending.TryDequeue(out var work);
                    work!();
                }
                while (Interlocked.Decrement(ref _pendingCount) > 0);
            }
        }
    }
}
