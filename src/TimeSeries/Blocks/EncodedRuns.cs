using System.Runtime.CompilerServices;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>The bytes that runs of a column's rows were decoded from, so that a copy need not compress them again.</summary>
internal sealed class EncodedRuns
{
    private readonly List<(int Start, int End, Range Bytes)> _runs = []; // ascending
    private readonly ByteWriter _bytes = new(16);

    /// <summary>The rows from this one on have changed.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    public void Forget(int fromRow)
    {
        while (_runs.Count > 0 && _runs[^1].End > fromRow)
        {
            _runs.RemoveAt(_runs.Count - 1);
        }
    }

    /// <summary>Notes the <see cref="BlockColumn"/> of rows that have just been set.</summary>
    public void Add(int start, int end, ReadOnlySpan<byte> encoded)
    {
        if (_runs.Count == 0)
        {
            _bytes.Clear();
        }

        _runs.Add((start, end, _bytes.Length..(_bytes.Length + encoded.Length)));
        _bytes.Raw(encoded);
    }

    /// <summary>Takes over the large runs among the first rows of another column, which were copied here.</summary>
    public void AddLarge(EncodedRuns other, int rows, int toRow)
    {
        foreach (var (start, end, bytes) in other._runs)
        {
            if (end <= rows && end - start >= StoredBlock.LargeRows)
            {
                Add(toRow + start, toRow + end, other._bytes.Written[bytes]);
            }
        }
    }

    /// <summary>Empty unless exactly these rows are a run.</summary>
    public ReadOnlySpan<byte> Find(int start, int end)
    {
        foreach (var run in _runs)
        {
            if (run.Start == start && run.End == end)
            {
                return _bytes.Written[run.Bytes];
            }
        }

        return [];
    }

    /// <summary>The first row after this one at which a run begins or ends.</summary>
    public int NextBound(int row)
    {
        foreach (var (start, end, _) in _runs)
        {
            if (end > row)
            {
                return start > row ? start : end;
            }
        }

        return int.MaxValue;
    }
}
