namespace Trefoil.TimeSeries.Model;

/// <summary>Grows an array that one thread changes while others read it.</summary>
internal static class SharedArray
{
    /// <summary>Returns the array, after replacing it by a copy if it has fewer than so many items.</summary>
    public static T[] Reserve<T>(ref T[] array, int length)
    {
        if (array.Length < length)
        {
            var larger = array;
            Array.Resize(ref larger, Math.Max(length, array.Length + (array.Length / 4)));
            Volatile.Write(ref array, larger);
        }

        return array;
    }
}
