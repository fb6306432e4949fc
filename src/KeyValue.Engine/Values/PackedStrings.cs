using System.Buffers.Binary;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Byte strings one after the other in one array, walked in both directions: a chunk of a list, a small set.</summary>
/// <remarks>
/// <code>[length 1; 255: 4 bytes more][bytes][4 bytes more, if 255][length 1] ...</code>
/// The length stands at both ends, so that the last is found as fast as the first. Spare room may lie before
/// the first, so that neither end moves the others. Places are offsets; an offset is valid until the next
/// mutation. A mutable struct, embedded in its owner to save an object: never copy it.
/// </remarks>
internal struct PackedStrings
{
    private const int LongLength = 255;

    /// <summary>The most spare bytes allocated on growth, which bounds the waste in a full list chunk.</summary>
    private const int SlackLimit = 256;

    private NativeArray<byte> _bytes;

    /// <summary>Where offset 0 is in the array.</summary>
    private int _start;

    public int Count { get; private set; }

    /// <summary>Bytes in use, which is also the offset just past the last string.</summary>
    public int End { get; private set; }

    public readonly long Bytes => _bytes.Bytes;

    private readonly Span<byte> Used => _bytes.Span.Slice(_start, End);

    public readonly PackedStrings Copy() => this with { _bytes = _bytes.Copy() };

    public void Free() => _bytes.Free();

    public void Defragment() => _bytes.Defragment();

    /// <summary>Bytes that a string of this length takes.</summary>
    public static int SizeOf(int length) => length < LongLength ? length + 2 : checked(length + 2 + (2 * sizeof(int)));

    /// <summary>The string at an offset; valid until the next mutation.</summary>
    public readonly ReadOnlySpan<byte> At(int offset)
    {
        var rest = Used[offset..];
        return rest[0] < LongLength
            ? rest.Slice(1, rest[0])
            : rest.Slice(1 + sizeof(int), BinaryPrimitives.ReadInt32LittleEndian(rest[1..]));
    }

    /// <summary>The offset of the next string, or <see cref="End"/>.</summary>
    public readonly int Next(int offset) => offset + SizeOf(At(offset).Length);

    /// <summary>The offset of the previous string. The given offset must not be 0.</summary>
    public readonly int Previous(int offset)
    {
        int length = Used[offset - 1];
        return offset - SizeOf(length < LongLength ? length : BinaryPrimitives.ReadInt32LittleEndian(Used[(offset - 1 - sizeof(int))..]));
    }

    /// <summary>The offset of a position (0..<see cref="Count"/>), found by scanning from the nearer end.</summary>
    public readonly int OffsetOf(int position)
    {
        if (position > Count / 2)
        {
            var back = End;
            for (var i = Count; i > position; i--)
            {
                back = Previous(back);
            }

            return back;
        }

        var offset = 0;
        for (; position > 0; position--)
        {
            offset = Next(offset);
        }

        return offset;
    }

    /// <summary>The offset of the first string equal to <paramref name="text"/>, -1 if there is none.</summary>
    public readonly int Find(ReadOnlySpan<byte> text)
    {
        for (var offset = 0; offset < End; offset = Next(offset))
        {
            if (At(offset).SequenceEqual(text))
            {
                return offset;
            }
        }

        return -1;
    }

    /// <summary>Inserts a string at <paramref name="offset"/>. It must not point into this array.</summary>
    public void Insert(int offset, ReadOnlySpan<byte> text)
    {
        var size = SizeOf(text.Length);
        var atHead = offset == 0 && End > 0;
        if (size > (atHead ? _start : _bytes.Length - _start - End))
        {
            MakeRoom(size, atHead);
        }

        _start -= atHead ? size : 0;
        End += size;
        if (!atHead)
        {
            Used[offset..^size].CopyTo(Used[(offset + size)..]);
        }

        Write(Used.Slice(offset, size), text);
        Count++;
    }

    /// <summary>Removes <paramref name="count"/> strings, starting at an offset.</summary>
    public void Remove(int offset, int count)
    {
        var end = offset;
        for (var i = 0; i < count; i++)
        {
            end = Next(end);
        }

        if (offset == 0)
        {
            _start += end;
        }
        else
        {
            Used[end..].CopyTo(Used[offset..]);
        }

        End -= end - offset;
        Count -= count;
        if (End < _bytes.Length / 2)
        {
            Fit();
        }
    }

    /// <summary>Grows the total capacity to at least this many bytes.</summary>
    public void Reserve(int bytes) => _bytes.Resize(Math.Max(bytes, _bytes.Length));

    public void Replace(int offset, ReadOnlySpan<byte> text)
    {
        if (At(offset).Length == text.Length)
        {
            Write(Used[offset..], text);
            return;
        }

        Remove(offset, 1);
        Insert(offset, text);
    }

    /// <summary>Removes and returns the strings from a position to the end.</summary>
    public PackedStrings Split(int position)
    {
        var offset = OffsetOf(position);
        var rest = new PackedStrings { End = End - offset, Count = Count - position };
        rest._bytes.Resize(rest.End);
        Used[offset..].CopyTo(rest.Used);
        End = offset;
        Count = position;
        Fit();
        return rest;
    }

    private static void Write(Span<byte> into, ReadOnlySpan<byte> text)
    {
        var head = (byte)Math.Min(text.Length, LongLength);
        var at = 1;
        into[0] = head;
        if (head == LongLength)
        {
            BinaryPrimitives.WriteInt32LittleEndian(into[1..], text.Length);
            at += sizeof(int);
        }

        text.CopyTo(into[at..]);
        at += text.Length;
        if (head == LongLength)
        {
            BinaryPrimitives.WriteInt32LittleEndian(into[at..], text.Length);
            at += sizeof(int);
        }

        into[at] = head;
    }

    private void MakeRoom(int more, bool atHead)
    {
        var needed = checked(End + more);
        if (needed > _bytes.Length)
        {
            // The first string gets no slack, because many lists and sets never get a second. Later growth adds only a
            // sixteenth: slack is memory overhead relative to Redis, and moving 8 KiB is cheap by comparison.
            var slack = _bytes.Length == 0 ? 0 : Math.Min(needed >> 4, SlackLimit);
            _bytes.Resize(Math.Min(needed + slack, Array.MaxLength));
        }

        MoveTo(atHead ? _bytes.Length - End : 0);
    }

    private void Fit()
    {
        MoveTo(0);
        _bytes.Resize(End);
    }

    private void MoveTo(int start)
    {
        Used.CopyTo(_bytes.Span[start..]);
        _start = start;
    }
}
