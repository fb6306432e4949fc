using Trefoil.Wire.Rdb;

namespace Trefoil.KeyValue.Engine.Streams;

/// <summary>Enumerates the entries between two IDs, both included. It is valid until the stream changes.</summary>
internal ref struct StreamRange(
    in SharedTree<StreamId, StreamBlock> blocks, StreamId first, StreamId last, bool reverse)
{
    private SharedTree<StreamId, StreamBlock>.Cursor _blocks = blocks.FromFloor(reverse ? last : first, reverse);
    private StreamBlock _block;
    private int _offset;
    private int _stop;

    public StreamEntry Current { get; private set; }

    public readonly StreamRange GetEnumerator() => this;

    public bool MoveNext()
    {
        while (_offset == _stop)
        {
            if (!_blocks.MoveNext())
            {
                return false;
            }

            _block = _blocks.Current;
            (_offset, _stop) = reverse
                ? (last.Next is { } behind ? _block.Seek(behind, out _) : _block.End, _block.Start)
                : (_block.Seek(first, out _), _block.End);
        }

        var offset = reverse ? _block.Before(_offset) : _offset;
        var next = offset;
        Current = _block.Read(ref next);
        _offset = reverse ? offset : next;
        return reverse ? Current.Id >= first : Current.Id <= last;
    }
}
