namespace Trefoil.KeyValue.Store;

/// <summary>
/// The destination of a STORE command: emptied first, then filled by the caller, and announced when disposed.
/// </summary>
/// <remarks>To subscribers a replaced key is not new, and an empty result is a <c>del</c> if there was a key.</remarks>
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
