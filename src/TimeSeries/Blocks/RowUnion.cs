namespace Trefoil.TimeSeries.Blocks;

/// <summary>Puts rows over older ones. Reused: it keeps its working memory.</summary>
internal sealed class RowUnion
{
    private int[] _olderPlaces = [];
    private int[] _newerPlaces = [];

    /// <summary>The older rows that are not deleted, and over them rows of the newer ones.</summary>
    /// <param name="older">All of them.</param>
    /// <param name="deleted">First and last times, both included: of the older ones.</param>
    /// <param name="newer">From <paramref name="start"/> to <paramref name="end"/>, that not included.</param>
    /// <param name="start">May be where nothing follows.</param>
    /// <param name="end">At least <paramref name="start"/>.</param>
    /// <param name="into">Loses what it has.</param>
    public void Unite(RowGroup older, List<(long FromNs, long ToNs)> deleted, RowGroup newer, int start, int end, RowGroup into)
    {
        var before = older.Times;
        var after = newer.Times[..end];
        _olderPlaces = _olderPlaces.Length < before.Length ? new int[2 * before.Length] : _olderPlaces;
        _newerPlaces = _newerPlaces.Length < after.Length ? new int[2 * after.Length] : _newerPlaces;
        _newerPlaces.AsSpan(0, start).Fill(-1);
        var times = into.Begin(before.Length + end - start);
        var count = 0;
        for (int i = 0, j = start; i < before.Length || j < after.Length;)
        {
            if (i < before.Length && IsDeleted(deleted, before[i]))
            {
                _olderPlaces[i++] = -1;
                continue;
            }

            var time = i == before.Length ? after[j] : j == after.Length ? before[i] : Math.Min(before[i], after[j]);
            if (i < before.Length && before[i] == time)
            {
                _olderPlaces[i++] = count;
            }

            if (j < after.Length && after[j] == time)
            {
                _newerPlaces[j++] = count;
            }

            times[count++] = time;
        }

        into.Trim(count);
        into.Put(older, _olderPlaces.AsSpan(0, before.Length));
        into.Put(newer, _newerPlaces.AsSpan(0, end));
    }

    private static bool IsDeleted(List<(long FromNs, long ToNs)> deleted, long time)
    {
        foreach (var (from, to) in deleted)
        {
            if (time >= from && time <= to)
            {
                return true;
            }
        }

        return false;
    }
}
