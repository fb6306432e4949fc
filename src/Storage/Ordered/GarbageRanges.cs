namespace Trefoil.Storage.Ordered;

/// <summary>The ranges of a store that have <see cref="Garbage"/>, until they are compacted. Any thread.</summary>
internal sealed class GarbageRanges(IOrderedStore store)
{
    private readonly Dictionary<string, Garbage> _waiting = [];
    private readonly Dictionary<string, Garbage> _due = [];

    /// <summary>Returns whether the range is now worth a compaction.</summary>
    public bool Add(Garbage garbage)
    {
        var (name, bytes) = (Convert.ToHexString(garbage.From), store.ApproximateBytes(garbage.From, garbage.To));
        lock (_due)
        {
            var wasDue = _due.ContainsKey(name);
            _waiting.Remove(name, out var earlier);
            var total = garbage with { WorthBytes = Math.Min(Garbage.Everything, earlier.WorthBytes + garbage.WorthBytes) };
            var isDue = wasDue || total.WorthBytes >= bytes;
            (isDue ? _due : _waiting)[name] = total;
            return isDue;
        }
    }

    /// <summary>Removes and returns the ranges that are worth a compaction.</summary>
    public List<Garbage> TakeDue()
    {
        lock (_due)
        {
            List<Garbage> due = [.. _due.Values];
            _due.Clear();
            return due;
        }
    }
}
