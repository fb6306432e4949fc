namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Keys that blocked clients wait for. As with watches, effects make a key ready. A slot without waiters pays
/// only a null check.</summary>
internal sealed partial class SlotTable
{
    private KeyWaits? _waits;

    /// <summary>A key with waiters has changed. They must be served before the lock is released.</summary>
    internal bool HasReadyKeys => _waits is { HasReady: true };

    internal bool HasSpanningWaits => _waits is { HasSpanning: true };

    internal void Await(IKeyWaiter blocked, byte[] key) => (_waits ??= new KeyWaits(this)).Add(blocked, key);

    /// <summary>Empties the queues and returns them.</summary>
    internal IEnumerable<(byte[] Key, List<IKeyWaiter> Waiting)> TakeWaits()
    {
        (var waits, _waits) = (_waits, null);
        return waits?.All ?? [];
    }

    internal void Forget(IKeyWaiter blocked)
    {
        _waits?.Remove(blocked);
        if (_waits is { IsEmpty: true })
        {
            _waits = null;
        }
    }

    /// <summary>Marks every key that has waiters as ready.</summary>
    internal void Recheck() => _waits?.AllReady();

    /// <summary>Dequeues the ready key that changed first; null if there is none.</summary>
    internal byte[]? NextReadyKey() => _waits?.NextReady();

    /// <summary>The key's waiters in FIFO order.</summary>
    internal IKeyWaiter[] WaitingFor(byte[] key) => _waits?.Of(key) ?? [];
}
