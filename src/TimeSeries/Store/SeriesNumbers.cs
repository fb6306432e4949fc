namespace Trefoil.TimeSeries.Store;

/// <summary>The ordinals of series by their numbers. For the writer only.</summary>
/// <remarks>Both mostly ascend together, so only the start of each such run is kept.</remarks>
internal sealed class SeriesNumbers
{
    private readonly List<int> _firstNumbers = [];
    private readonly List<int> _firstOrdinals = [];
    private readonly Dictionary<int, int> _returned = []; // from the cold index; looked up, never walked
    private int _lastNumber;
    private int _lastOrdinal;

    /// <summary>The latest ordinal of a number. If it has none, this is negative or that of another number.</summary>
    public int Find(int number)
    {
        if (_returned.TryGetValue(number, out var ordinal))
        {
            return ordinal;
        }

        var found = _firstNumbers.BinarySearch(number);
        var run = found < 0 ? ~found - 1 : found;
        var guess = run < 0 ? -1 : (long)_firstOrdinals[run] + number - _firstNumbers[run];
        return guess <= _lastOrdinal ? (int)guess : -1;
    }

    public void Add(int number, int ordinal)
    {
        if (number <= _lastNumber)
        {
            _returned[number] = ordinal;
            return;
        }

        var continuesRun = _firstNumbers.Count > 0 && (number, ordinal) == (_lastNumber + 1, _lastOrdinal + 1);
        if (!continuesRun)
        {
            _firstNumbers.Add(number);
            _firstOrdinals.Add(ordinal);
        }

        (_lastNumber, _lastOrdinal) = (number, ordinal);
    }
}
