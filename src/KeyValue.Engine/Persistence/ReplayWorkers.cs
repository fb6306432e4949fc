using System.Collections.Concurrent;
using Trefoil.Storage.Files;

namespace Trefoil.KeyValue.Engine.Persistence;

/// <summary>Worker threads for recovery. Each applies its batches in the order they were posted.</summary>
/// <remarks>Slots are independent, so posting all of a slot to one worker preserves its order. A separate thread reads
/// the files, verifies checksums and cuts batches while the workers build entries. A worker's thread starts with its
/// first batch.</remarks>
internal sealed class ReplayWorkers : IDisposable
{
    private const int MaxWorkers = 4;

    /// <summary>Maximum queued batches per worker; beyond it the reader blocks.</summary>
    private const int MaxWaiting = 8;

    private readonly BlockingCollection<Action>[] _queues;
    private readonly Thread?[] _threads;
    private readonly bool _inPlace;
    private volatile Exception? _fault;

    /// <param name="inPlace">Use no threads: the caller applies each batch as it posts it.</param>
    public ReplayWorkers(bool inPlace)
    {
        _inPlace = inPlace;
        Count = inPlace ? 1 : Math.Clamp(Environment.ProcessorCount, 1, MaxWorkers);
        _queues = [.. Enumerable.Range(0, Count).Select(_ => new BlockingCollection<Action>(MaxWaiting))];
        _threads = new Thread?[Count];
    }

    public int Count { get; }

    /// <summary>Queues a batch for a worker (numbered from 0), blocking while its queue is full.</summary>
    public void Post(int worker, Action batch)
    {
        if (_inPlace)
        {
            batch();
            return;
        }

        if (_threads[worker] is null)
        {
            _threads[worker] = new Thread(() => Run(_queues[worker])) { IsBackground = true, Name = "kv-replay" };
            _threads[worker]!.StartAs(WorkPriority.Critical);
        }

        _queues[worker].Add(batch);
    }

    /// <summary>Posts a worker's last batch. If it is also the first, no thread is started for it.</summary>
    public void PostLast(int worker, Action batch)
    {
        if (_threads[worker] is null)
        {
            batch();
        }
        else
        {
            Post(worker, batch);
        }
    }

    public void Drain()
    {
        using var done = new CountdownEvent(Count);
        for (var worker = 0; worker < Count; worker++)
        {
            PostLast(worker, () => done.Signal());
        }

        done.Wait();
        if (_fault is { } fault)
        {
            throw new InvalidOperationException("A batch of recovery failed.", fault);
        }
    }

    public void Dispose()
    {
        foreach (var (queue, thread) in _queues.Zip(_threads))
        {
            queue.CompleteAdding();
            thread?.Join();
            queue.Dispose();
        }
    }

    private void Run(BlockingCollection<Action> queue)
    {
        foreach (var batch in queue.GetConsumingEnumerable())
        {
            try
            {
                batch();
            }
#pragma warning disable CA1031 // Told to whoever drains: the start fails with it.
            catch (Exception fault)
#pragma warning restore CA1031
            {
                _fault ??= fault;
            }
        }
    }
}
