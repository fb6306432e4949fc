using System.Collections.Concurrent;
using System.Runtime.CompilerServices;

namespace Trefoil.TimeSeries.Store;

/// <summary>Arrays of one length, kept for reuse. Any thread.</summary>
/// <remarks>
/// Memtables live long enough to reach the oldest generation, where several flushes' garbage would pile up before it is
/// collected. <see cref="System.Buffers.ArrayPool{T}.Shared"/> keeps too few arrays of a size.
/// </remarks>
/// <param name="length">Of the arrays that are kept.</param>
/// <param name="count">Is told the bytes of each array that is taken, and their negative when it is returned.</param>
internal sealed class ArrayStock<T>(int length, Action<long>? count)
{
    private readonly ConcurrentStack<T[]> _free = new();

    public T[] Take() => Take(length);

    /// <summary>One of any length. Only those of the usual one are reused.</summary>
    public T[] Take(int items)
    {
        count?.Invoke((long)Unsafe.SizeOf<T>() * items);
        return items == length && _free.TryPop(out var array) ? array : new T[items];
    }

    public void Return(T[] array)
    {
        count?.Invoke(-(long)Unsafe.SizeOf<T>() * array.Length);
        if (array.Length == length)
        {
            _free.Push(array);
        }
    }

    /// <summary>Leaves all but so many spare arrays to the garbage collector.</summary>
    public void Keep(long arrays)
    {
        for (var excess = _free.Count - arrays; excess > 0; excess--)
        {
            _free.TryPop(out _);
        }
    }

    /// <summary>Leaves the spare arrays to the garbage collector.</summary>
    public void Clear() => _free.Clear();
}
