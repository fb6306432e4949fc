using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Memory;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>A position in an index, stored as a hash, so it stays valid across any change to the index.</summary>
internal sealed class IndexCursor
{
    private const int Batch = 32;

    private readonly List<Entry> _found = [];
    private ulong _next;

    public bool HasPassed(ReadOnlySpan<byte> key) => KeyHash.Of(key) < _next;

    /// <summary>Returns the next batch of entries, or a minimal one if it exceeds <paramref name="work"/>.</summary>
    public List<Entry> Next(HashIndex index, long work)
    {
        if (_next == HashIndex.End)
        {
            throw new InvalidOperationException("An index ended before all that it held was read.");
        }

        _found.Clear();
        var next = index.Collect(_next, Batch, _found);
        if (_found.Sum(KeyedValue.BytesOf) > work)
        {
            _found.Clear();
            next = index.Collect(_next, 1, _found);
        }

        _next = next;
        return _found;
    }
}
