using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Engine.Slices;

/// <summary>A reader's set of keys or members. Like the store's sets, it grows in small steps.</summary>
internal sealed class ByteSet : IDisposable
{
    private SetValue? _set;

    public bool Contains(ReadOnlySpan<byte> item) => _set?.Contains(item) == true;

    public bool Add(ReadOnlySpan<byte> item) => (_set ??= SetValue.Create([])).Add(item);

    public bool Remove(ReadOnlySpan<byte> item) => _set?.Remove(item) == true;

    public void Dispose()
    {
        if (_set is { } set)
        {
            Garbage.Retire(set.Entry);
        }

        _set = null;
    }
}
