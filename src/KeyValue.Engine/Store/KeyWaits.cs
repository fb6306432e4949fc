using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>A blocked command, as the store sees it.</summary>
internal interface IKeyWaiter
{
    /// <summary>In the order given.</summary>
    IReadOnlyList<byte[]> Keys { get; }

    /// <summary>Its keys may be in different tables, so serving it needs <see cref="SlotLocks"/>.</summary>
    bool SpansSlots { get; }
}

/// <summary>The blocked commands per key of one slot, and the keys that changed since the last check. Guarded by the
/// slot's lock.</summary>
internal sealed class KeyWaits(SlotTable table)
{
    private readonly Dictionary<byte[], List<IKeyWaiter>> _waiting = new(ByteComparer.Instance);
    private readonly Queue<byte[]> _ready = new();

    public bool IsEmpty => _waiting.Count == 0;

    public bool HasReady => _ready.Count > 0;

    /// <summary>Whether any waiter so far has also waited for keys of other tables.</summary>
    public bool HasSpanning { get; private set; }

    public IEnumerable<(byte[] Key, List<IKeyWaiter> Waiting)> All => _waiting.Select(pair => (pair.Key, pair.Value));

    /// <summary>Queues a command behind the key's existing waiters.</summary>
    public void Add(IKeyWaiter blocked, byte[] key)
    {
        if (!_waiting.TryGetValue(key, out var line))
        {
            _waiting.Add(key, line = []);
        }

        // The same key may be named twice.
        if (line.Count == 0 || line[^1] != blocked)
        {
            line.Add(blocked);
        }

        HasSpanning |= blocked.SpansSlots;
    }

    public void Remove(IKeyWaiter blocked)
    {
        // A command's keys may be spread over all slots, each of which has few of them.
        IEnumerable<byte[]> keys = blocked.Keys.Count <= _waiting.Count ? blocked.Keys : _waiting.Keys;
        foreach (var key in keys)
        {
            if (_waiting.TryGetValue(key, out var line) && line.Remove(blocked) && line.Count == 0)
            {
                _waiting.Remove(key);
            }
        }
    }

    /// <summary>Marks a changed key as ready if it has waiters.</summary>
    public void Changed(ReadOnlySpan<byte> key)
    {
        if (_waiting.GetAlternateLookup<ReadOnlySpan<byte>>().TryGetValue(key, out var own, out _) && !_ready.Contains(own))
        {
            _ready.Enqueue(own);
            table.Owner.Woken.Add(table);
        }
    }

    /// <summary>Marks every key that has waiters as ready.</summary>
    public void AllReady()
    {
        _ready.Clear();
        foreach (var key in _waiting.Keys)
        {
            _ready.Enqueue(key);
        }

        table.Owner.Woken.Add(table);
    }

    public byte[]? NextReady() => _ready.TryDequeue(out var key) ? key : null;

    /// <summary>Returns a copy, because serving a waiter removes it from the queue.</summary>
    public IKeyWaiter[] Of(byte[] key) => _waiting.TryGetValue(key, out var line) ? [.. line] : [];
}
