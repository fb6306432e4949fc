namespace Trefoil.KeyValue.Store;

/// <summary>Keys that blocked clients wait for. As with watches, effects are what makes a key ready; a slot that nobody waits for pays a null check.</summary>
public sealed partial class SlotTable
{
    private KeyWaits? _waits;

    /// <summary>Somebody waits for a key that has changed: to be served before the lock is given back.</summary>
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

    /// <summary>All keys that somebody waits for are looked at again.</summary>
    internal void Recheck() => _waits?.AllReady();

    /// <summary>The key that changed first, no longer ready; null if there is none.</summary>
    internal byte[]? NextReadyKey() => _waits?.NextReady();

    /// <summary>Who waits for a key, first come first.</summary>
    internal IKeyWaiter[] WaitingFor(byte[] key) => _waits?.Of(key) ?? [];
}
