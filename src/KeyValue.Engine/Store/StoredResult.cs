namespace Trefoil.KeyValue.Engine.Store;

/// <summary>The destination of a STORE command: cleared, filled by the caller, and notified on dispose.</summary>
/// <remarks>A replaced key raises no <c>new</c>. An empty result raises <c>del</c> if the key existed.</remarks>
internal readonly ref struct StoredResult
{
    private readonly SlotTable _table;
    private readonly ReadOnlySpan<byte> _key;
    private readonly ReadOnlySpan<byte> _name;
    private readonly KeyEvents _kind;

    public StoredResult(SlotTable table, ReadOnlySpan<byte> key, long nowMs, KeyEvents kind, ReadOnlySpan<byte> name)
    {
        (_table, _kind) = (table, kind);
        _key = key;
        _name = name;
        table.IsReplacing = table.Remove(key, nowMs);
    }

    public void Dispose()
    {
        if (_table.Contains(_key, long.MinValue))
        {
            _table.Notify(_kind, _name, _key);
        }
        else if (_table.IsReplacing)
        {
            _table.Notify(KeyEvents.Generic, "del"u8, _key);
        }

        _table.IsReplacing = false;
    }
}
