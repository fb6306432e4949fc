using Trefoil.KeyValue.Engine.Effects;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Gives a snapshot one <see cref="SlotReader"/> for each table.</summary>
/// <remarks>A table's reader starts when the snapshot reaches the table, unless it was pinned earlier. One thread at a
/// time takes readers, and any thread may pin.</remarks>
internal sealed class KeyspaceReader : IDisposable
{
    /// <summary>Taken inside a table's lock, never the reverse.</summary>
    private readonly Lock _lock = new();

    private readonly Keyspace _keys;
    private readonly bool[] _hasStarted = new bool[Tables.Count];
    private readonly Dictionary<int, SlotReader> _pinned = [];

    private KeyspaceReader(Keyspace keys) => _keys = keys;

    /// <summary>Reads each table at an LSN of its own.</summary>
    public static KeyspaceReader InTurn(Keyspace keys)
    {
        var reader = new KeyspaceReader(keys);
        keys.Moves.Add(reader);
        return reader;
    }

    /// <summary>Reads all tables at one LSN. No move may pin any of them earlier, so moves do not know of it.</summary>
    public static KeyspaceReader AtOneLsn(Keyspace keys, Action atThatLsn)
    {
        var reader = new KeyspaceReader(keys);
        keys.PinAll(reader, atThatLsn);
        return reader;
    }

    /// <summary>Whether later changes of this table are left out.</summary>
    public bool HasStarted(SlotTable table)
    {
        lock (_lock)
        {
            return _hasStarted[table.Slot];
        }
    }

    /// <summary>Starts the table's reader, unless it has started. The caller holds the table's lock.</summary>
    public void Pin(SlotTable table)
    {
        lock (_lock)
        {
            if (!_hasStarted[table.Slot])
            {
                _pinned.Add(table.Slot, new SlotReader(table));
                _hasStarted[table.Slot] = true;
            }
        }
    }

    /// <summary>The tables that have not started count as empty.</summary>
    public void EndPinning()
    {
        lock (_lock)
        {
            Array.Fill(_hasStarted, true);
        }
    }

    /// <summary>The table's reader, which the caller disposes; null if the table had never been used.</summary>
    public SlotReader? Take(int slot)
    {
        if (_keys.ExistingTable(slot) is { } table)
        {
            lock (table)
            {
                Pin(table);
            }
        }

        lock (_lock)
        {
            _hasStarted[slot] = true;
            return _pinned.Remove(slot, out var reader) ? reader : null;
        }
    }

    public void Dispose()
    {
        _keys.Moves.Remove(this);
        EndPinning();
        foreach (var reader in _pinned.Values)
        {
            reader.Dispose();
        }

        _pinned.Clear();
    }
}
