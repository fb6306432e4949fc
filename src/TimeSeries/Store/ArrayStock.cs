using System.Collections.Concurrent;

namespace Trefoil.TimeSeries.Store;

/// <summary>Arrays of one length, kept for reuse. Any thread.</summary>
/// <remarks>
/// Memtables live long enough to reach the oldest generation, where several flushes' garbage would pile up before it is
/// collected. <see cref="System.Buffers.ArrayPool{T}.Shared"/> keeps too few arrays of a size.
/// </remarks>
internal sealed class ArrayStock<T>(int length)
{
    private readonly ConcurrentStack<T[]> _free = new();

    public T[] Take() => _free.TryPop(out var array) ? array : new T[length];

    public void Return(T[] array) => _free.Push(array);

    /// <summary>Leaves all but so many spare arrays to the garbage collector.</summary>
    public void Keep(long count)
    {
        for (var excess = _free.Count - count; excess > 0; excess--)
        {
            _free.TryPop(out _);
        }
    }

    /// <summary>Leaves the spare arrays to the garbage collector.</summary>
    public void Clear() => _free.Clear();
}
