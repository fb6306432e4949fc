using System.Buffers.Binary;
using Trefoil.KeyValue.Engine.Memory;

namespace Trefoil.KeyValue.Engine.Values;

/// <summary>Members with scores in one array, in the order of (score, member), found by walking: the small form of a sorted set.</summary>
/// <remarks>
/// <code>[member length + 85 · width][score: integer 2, integer 4 or double 8][member] ...</code>
/// Whole numbers, which most scores are, take a quarter or half of the room. A mutable struct, embedded in its owner: never copy it.
/// </remarks>
internal struct PackedScores
{
    /// <summary>A member's length and one of three widths share a byte.</summary>
    public const int MaxLength = 84;

    private const int Lengths = MaxLength + 1;

    private NativeArray<byte> _bytes;

    public int Count { get; private set; }

    /// <summary>Bytes in use, which is also the offset just past the last member.</summary>
    public int End { get; private set; }

    public readonly long Bytes => _bytes.Bytes;

    public readonly PackedScores Copy() => this with { _bytes = _bytes.Copy() };

    public void Free() => _bytes.Free();

    public void Defragment() => _bytes.Defragment();

    public readonly ReadOnlySpan<byte> MemberAt(int offset) => _bytes.Span.Slice(offset + HeadOf(offset), _bytes[offset] % Lengths);

    public readonly double ScoreAt(int offset) => (_bytes[offset] / Lengths) switch
    {
        0 => BinaryPrimitives.ReadInt16LittleEndian(_bytes.Span.Slice(offset + 1)),
        1 => BinaryPrimitives.ReadInt32LittleEndian(_bytes.Span.Slice(offset + 1)),
        _ => BinaryPrimitives.ReadDoubleLittleEndian(_bytes.Span.Slice(offset + 1)),
    };

    public readonly int Next(int offset) => offset + HeadOf(offset) + (_bytes[offset] % Lengths);

    /// <summary>The offset of the member at a rank.</summary>
    public readonly int OffsetOf(int rank)
    {
        var offset = 0;
        for (; rank > 0; rank--)
        {
            offset = Next(offset);
        }

        return offset;
    }

    /// <summary>The offset of a member, -1 if it is not here.</summary>
    public readonly int Find(ReadOnlySpan<byte> member)
    {
        for (var offset = 0; offset < End; offset = Next(offset))
        {
            if (MemberAt(offset).SequenceEqual(member))
            {
                return offset;
            }
        }

        return -1;
    }

    /// <summary>The rank and offset of the first member that is not before the bound.</summary>
    public readonly int RankOf(in ScoreBound bound, out int offset)
    {
        var rank = 0;
        for (offset = 0; offset < End && bound.IsAbove(ScoreAt(offset), MemberAt(offset)); offset = Next(offset))
        {
            rank++;
        }

        return rank;
    }

    /// <summary>Inserts a member that is not yet present.</summary>
    public void Insert(double score, ReadOnlySpan<byte> member)
    {
        RankOf(ScoreBound.At(score, member), out var offset);
        var width = WidthOf(score);
        var head = 1 + SizeOf(width);
        var size = head + member.Length;
        var tail = End - offset;
        Reserve(size);
        _bytes.Span.Slice(offset, tail).CopyTo(_bytes.Span.Slice(offset + size));
        _bytes[offset] = (byte)(member.Length + (Lengths * width));
        var place = _bytes.Span.Slice(offset + 1);
        switch (width)
        {
            case 0:
                BinaryPrimitives.WriteInt16LittleEndian(place, (short)score);
                break;
            case 1:
                BinaryPrimitives.WriteInt32LittleEndian(place, (int)score);
                break;
            default:
                BinaryPrimitives.WriteDoubleLittleEndian(place, score);
                break;
        }

        member.CopyTo(_bytes.Span.Slice(offset + head));
        Count++;
    }

    /// <summary>Removes <paramref name="count"/> members, starting at an offset.</summary>
    public void Remove(int offset, int count)
    {
        var end = offset;
        for (var i = 0; i < count; i++)
        {
            end = Next(end);
        }

        _bytes.Span.Slice(end, End - end).CopyTo(_bytes.Span.Slice(offset));
        End -= end - offset;
        Count -= count;
        if (End < _bytes.Length / 2)
        {
            _bytes.Resize(End);
        }
    }

    private static int WidthOf(double score) => IsExactly((short)score, score) ? 0 : IsExactly((int)score, score) ? 1 : 2;

    private static bool IsExactly(int whole, double score) => BitConverter.DoubleToInt64Bits(whole) == BitConverter.DoubleToInt64Bits(score);

    private static int SizeOf(int width) => sizeof(short) << width;

    private readonly int HeadOf(int offset) => 1 + SizeOf(_bytes[offset] / Lengths);

    private void Reserve(int more)
    {
        var needed = End + more;
        if (needed > _bytes.Length)
        {
            _bytes.Resize(needed + (End >> 4));
        }

        End = needed;
    }
}
