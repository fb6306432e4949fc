namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The tables in which a key with blocked clients has changed. Thread-safe.</summary>
/// <remarks>A command serves its own tables' waiters. This covers expiry, eviction, flushes and replication.</remarks>
internal sealed class WokenTables
{
    private readonly Lock _lock = new();
    private readonly HashSet<SlotTable> _tables = [];
    private volatile bool _any;

    public bool Any => _any;

    public void Add(SlotTable table)
    {
        lock (_lock)
        {
            _tables.Add(table);
            _any = true;
        }
    }

    public SlotTable[] TakeAll()
    {
        lock (_lock)
        {
            SlotTable[] tables = [.. _tables];
            _tables.Clear();
            _any = false;
            return tables;
        }
    }
}
