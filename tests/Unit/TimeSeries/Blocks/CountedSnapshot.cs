using Trefoil.Primitives;
using Trefoil.Storage.Ordered;

namespace Trefoil.Unit.TimeSeries.Blocks;

/// <summary>Counts the lookups and seeks in a snapshot.</summary>
internal sealed class CountedSnapshot(OrderedSnapshot inner) : OrderedSnapshot
{
    public int Gets { get; private set; }

    public int Seeks { get; private set; }

    public override bool TryGet(ReadOnlySpan<byte> key, ByteWriter value)
    {
        Gets++;
        return inner.TryGet(key, value);
    }

    public override bool Contains(ReadOnlySpan<byte> key) => inner.Contains(key);

    public override OrderedCursor Scan(ReadOnlySpan<byte> from, ReadOnlySpan<byte> to, bool reverse = false) =>
        new Cursor(this, inner.Scan(from, to, reverse));

    protected override void Dispose(bool disposing) => inner.Dispose();

    private sealed class Cursor(CountedSnapshot counts, OrderedCursor inner) : OrderedCursor
    {
        public override ReadOnlySpan<byte> Key => inner.Key;

        public override ReadOnlySpan<byte> Value => inner.Value;

        public override bool MoveNext() => inner.MoveNext();

        public override void Seek(ReadOnlySpan<byte> key)
        {
            counts.Seeks++;
            inner.Seek(key);
        }

        protected override void Dispose(bool disposing) => inner.Dispose();
    }
}
