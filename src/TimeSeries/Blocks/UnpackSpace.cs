using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>What it takes to read blocks, shared by all columns of one reader: a question over thousands of series opens as many, one after the other.</summary>
internal sealed class UnpackSpace(CursorPool cursors) : IDisposable
{
    private const int MaxKept = 64;
    private readonly Stack<ColumnBuffer> _free = new();

    public CursorPool Cursors => cursors;

    public long[] Times => field ??= new long[StoredBlock.MaxRows];

    public long[] Rows => field ??= new long[StoredBlock.MaxRows];

    public ulong[] Values => field ??= new ulong[StoredBlock.MaxRows];

    public ByteWriter TimesBlock => field ??= new(4096);

    public ColumnBuffer Rent() => _free.TryPop(out var buffer) ? buffer : new ColumnBuffer();

    public void Dispose() => Cursors.Dispose();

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
