using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>What it takes to read blocks, shared by all columns of one reader: a question over thousands of series opens as many, one after the other.</summary>
internal sealed class UnpackSpace(CursorPool cursors) : IDisposable
{
    private const int MaxKept = 64;
    private readonly Stack<ColumnBuffer> _free = new();
    private long[]? _times;
    private long[]? _rows;
    private ulong[]? _values;

    public CursorPool Cursors => cursors;

    public long[] Times => _times ??= BlockArrays.Rent<long>(StoredBlock.MaxRows);

    public long[] Rows => _rows ??= BlockArrays.Rent<long>(StoredBlock.MaxRows);

    public ulong[] Values => _values ??= BlockArrays.Rent<ulong>(StoredBlock.MaxRows);

    public ByteWriter TimesBlock => field ??= new(4096);

    public ColumnBuffer Rent() => _free.TryPop(out var buffer) ? buffer : new ColumnBuffer();

    public void Dispose()
    {
        Cursors.Dispose();
        while (_free.TryPop(out var buffer))
        {
            buffer.Release();
        }

        BlockArrays.Return(_times);
        BlockArrays.Return(_rows);
        BlockArrays.Return(_values);
        (_times, _rows, _values) = (null, null, null);
    }

    /// <summary>Nobody looks at the buffer any more.</summary>
    public void Return(ColumnBuffer buffer)
    {
        if (_free.Count < MaxKept)
        {
            buffer.Clear();
            _free.Push(buffer);
        }
    }
}
