using Trefoil.KeyValue.Engine.Encodings;

namespace Trefoil.KeyValue.Engine.Store;

/// <summary>Keys that clients watch. Every change is an effect, so effects break watches. A slot without watches pays
/// only a null check.</summary>
internal sealed partial class SlotTable
{
    private HashSet<KeyWatch>? _watches;

    internal void Watch(KeyWatch watch) => (_watches ??= []).Add(watch);

    internal void Unwatch(KeyWatch watch)
    {
        if (_watches?.Remove(watch) == true && _watches.Count == 0)
        {
            _watches = null;
        }
    }

    /// <summary>Removes and returns the watches of absent keys. An expired key still counts as present.</summary>
    internal List<KeyWatch> TakeWatchesOfAbsentKeys()
    {
        var taken = _watches?.Where(IsOfAbsentKey).ToList() ?? [];
        _watches?.ExceptWith(taken);
        _watches = _watches is { Count: 0 } ? null : _watches;
        return taken;

        bool IsOfAbsentKey(KeyWatch watch) => !watch.CoversTable && !_index.Find(watch.Key).Found;
    }

    private void BreakWatches(ReadOnlySpan<byte> key)
    {
        foreach (var watch in _watches!)
        {
            watch.IsBroken |= watch.CoversTable || key.SequenceEqual(watch.Key);
        }
    }

    /// <summary>Before a flush: breaks the watches of existing keys and those that cover the table.</summary>
    private void BreakWatches()
    {
        foreach (var watch in _watches!)
        {
            watch.IsBroken |= watch.CoversTable || _index.Find(KeyHash.Of(watch.Key), watch.Key).Found;
        }
    }
}
