using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Field-value pairs one after the other in one array, found by walking: the small form of a hash.</summary>
/// <remarks>
/// <code>[field length 1][value length 1][field][value] ...</code>
/// Lengths fit a byte because longer texts are not packed. A few dozen short pairs are found faster by walking than through an index, and
/// take a fifth of the room. A mutable struct, embedded in its owner.
/// </remarks>
internal struct PackedPairs
{
    public const int MaxLength = byte.MaxValue;

    private const int HeaderSize = 2;

    private NativeArray<byte> _bytes;
    private int _used;

    public int Count { get; private set; }

    public readonly long Bytes => _bytes.Bytes;

    public readonly PackedPairs Copy() => this with { _bytes = _bytes.Copy() };

    public void Free() => _bytes.Free();

    public void Defragment() => _bytes.Defragment();

    /// <summary>Where a pair begins; <see cref="Exists"/> is false past the last.</summary>
    public readonly record struct Pair(int At, bool Exists);

    public readonly Pair First() => new(0, _used > 0);

    public readonly Pair Next(Pair pair)
    {
        var next = pair.At + HeaderSize + _bytes[pair.At] + _bytes[pair.At + 1];
        return new Pair(next, next < _used);
    }

    public readonly ReadOnlySpan<byte> FieldOf(Pair pair) => _bytes.Span.Slice(pair.At + HeaderSize, _bytes[pair.At]);

    public readonly Span<byte> ValueOf(Pair pair) => _bytes.Span.Slice(pair.At + HeaderSize + _bytes[pair.At], _bytes[pair.At + 1]);

    public readonly bool TryGet(ReadOnlySpan<byte> field, out ReadOnlySpan<byte> value)
    {
        var pair = Find(field);
        value = pair.Exists ? ValueOf(pair) : default;
        return pair.Exists;
    }

    /// <summary>Sets a pair. Returns false and changes nothing if it is new and there is no room.</summary>
    public bool TrySet(ReadOnlySpan<byte> field, ReadOnlySpan<byte> value, bool hasRoom, out bool created)
    {
        var pair = Find(field);
        created = !pair.Exists;
        if (pair.Exists)
        {
            var place = Resize(pair, value.Length);
            value.CopyTo(place);
            return true;
        }

        if (!hasRoom)
        {
            return false;
        }

        var at = _used;
        Reserve(HeaderSize + field.Length + value.Length);
        _bytes[at] = (byte)field.Length;
        _bytes[at + 1] = (byte)value.Length;
        field.CopyTo(_bytes.Span.Slice(at + HeaderSize));
        value.CopyTo(_bytes.Span.Slice(at + HeaderSize + field.Length));
        Count++;
        return true;
    }

    public bool Remove(ReadOnlySpan<byte> field)
    {
        var pair = Find(field);
        if (!pair.Exists)
        {
            return false;
        }

        var end = Next(pair).At;
        _bytes.Span.Slice(end, _used - end).CopyTo(_bytes.Span.Slice(pair.At));
        _used -= end - pair.At;
        Count--;
        if (_used < _bytes.Length / 2)
        {
            _bytes.Resize(_used);
        }

        return true;
    }

    public readonly HashField At(int position)
    {
        var pair = First();
        for (; position > 0; position--)
        {
            pair = Next(pair);
        }

        return new HashField(FieldOf(pair).ToArray(), ValueOf(pair).ToArray());
    }

    private readonly Pair Find(ReadOnlySpan<byte> field)
    {
        var pair = First();
        while (pair.Exists && !FieldOf(pair).SequenceEqual(field))
        {
            pair = Next(pair);
        }

        return pair;
    }

    /// <summary>Resizes a pair's value, shifting the bytes after it, and returns the value's span.</summary>
    private Span<byte> Resize(Pair pair, int length)
    {
        var valueAt = pair.At + HeaderSize + _bytes[pair.At];
        var end = valueAt + _bytes[pair.At + 1];
        var tail = _used - end;
        var shift = length - (end - valueAt);
        if (shift > 0)
        {
            Reserve(shift);
        }
        else
        {
            _used += shift;
        }

        if (shift != 0)
        {
            _bytes.Span.Slice(end, tail).CopyTo(_bytes.Span.Slice(end + shift));
            _bytes[pair.At + 1] = (byte)length;
        }

        return _bytes.Span.Slice(valueAt, length);
    }

    private void Reserve(int more)
    {
        var needed = _used + more;
        if (needed > _bytes.Length)
        {
            _bytes.Resize(needed + (needed >> 3));
        }

        _used = needed;
    }
}
