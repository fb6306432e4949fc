using System.Buffers;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Arrays for the rows of a block. A small query would otherwise allocate far more than it returns.</summary>
/// <remarks>Longer ones are not pooled, so that a large query leaves no memory behind.</remarks>
internal static class BlockArrays
{
    /// <summary>At least so many items, which may hold anything.</summary>
    public static T[] Rent<T>(int length) =>
        length <= StoredBlock.MaxRows ? ArrayPool<T>.Shared.Rent(length) : new T[length];

    /// <summary>Takes an array from <see cref="Rent"/> that nobody looks at any more.</summary>
    public static void Return<T>(T[]? array)
    {
        if (array is { Length: <= StoredBlock.MaxRows })
        {
            ArrayPool<T>.Shared.Return(array);
        }
    }
}
