using System.Buffers.Binary;
using System.Numerics;
using System.Runtime.CompilerServices;
using Trefoil.Primitives;

namespace Trefoil.TimeSeries.Blocks;

/// <summary>Floats as what each differs in from the one before: for those that no short decimal says.</summary>
/// <remarks>
/// Pelkonen et al., "Gorilla", 2015, section 4.1.2, with the lowest bit first. Of the XOR with the value before: nothing differs, 0; what differs lies within the last
/// window, 1 0 and the bits of the window; else 1 1, leading zeros in 5 bits, length less one in 6, and the bits. The first value is whole.
/// </remarks>
internal static class XorFloats
{
    private const int MaxLeading = 31;

    /// <summary>Writes the bits of floats; their number is the caller's to keep.</summary>
    public static void Write(ByteWriter writer, ReadOnlySpan<ulong> values)
    {
        var bits = new BitWriter(writer);
        var previous = 0ul;
        var (leading, length) = (0, 64);
        for (var i = 0; i < values.Length; i++)
        {
            var difference = values[i] ^ previous;
            previous = values[i];
            if (i == 0)
            {
                bits.Write(difference, 64);
            }
            else if (difference == 0)
            {
                bits.Write(0, 1);
            }
            else
            {
                var newLeading = Math.Min(BitOperations.LeadingZeroCount(difference), MaxLeading);
                var trailing = BitOperations.TrailingZeroCount(difference);
                if (newLeading >= leading && trailing >= 64 - leading - length && length <= 64 - newLeading - trailing + 11)
                {
                    bits.Write(0b01, 2);
                }
                else
                {
                    (leading, length) = (newLeading, 64 - newLeading - trailing);
                    bits.Write(0b11 | ((ulong)leading << 2) | ((ulong)(length - 1) << 7), 13);
                }

                bits.Write(difference >> (64 - leading - length), length);
            }
        }

        bits.End();
    }

    /// <summary>Reads as many values as <paramref name="values"/> has room for.</summary>
    public static void Read(ref ByteReader reader, Span<ulong> values)
    {
        var bits = new BitReader(reader.Rest);
        var previous = 0ul;
        var (leading, length) = (0, 64);
        for (var i = 0; i < values.Length; i++)
        {
            if (i == 0)
            {
                previous = bits.Read(64);
            }
            else if (bits.Peek() is var next && (next & 1) == 0)
            {
                bits.Skip(1);
            }
            else
            {
                if ((next & 2) == 0)
                {
                    bits.Skip(2);
                }
                else
                {
                    (leading, length) = ((int)(next >> 2) & 31, ((int)(next >> 7) & 63) + 1);
                    bits.Skip(13);
                }

                // A damaged window would be wider than a value; the checksum has been compared, so this is only for bytes that never were any.
                previous ^= bits.Read(length) << Math.Max(0, 64 - leading - length);
            }

            values[i] = previous;
        }

        reader.Raw(bits.Bytes);
    }

    private ref struct BitWriter(ByteWriter writer)
    {
        private ulong _waiting;
        private int _bits;

        public void Write(ulong value, int count)
        {
            _waiting |= value << _bits;
            _bits += count;
            if (_bits >= 64)
            {
                writer.UInt64(_waiting);
                _bits -= 64;
                _waiting = _bits == 0 ? 0 : value >> (count - _bits);
            }
        }

        public void End()
        {
            for (; _bits > 0; _bits -= 8, _waiting >>= 8)
            {
                writer.Byte((byte)_waiting);
            }
        }
    }

    private ref struct BitReader(ReadOnlySpan<byte> bytes)
    {
        private readonly ReadOnlySpan<byte> _bytes = bytes;
        private long _at;

        /// <summary>Bytes that what was read reaches into.</summary>
        public readonly int Bytes => (int)Math.Min((_at + 7) / 8, int.MaxValue);

        /// <summary>At least the next 57 bits; zeros behind the end.</summary>
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        public readonly ulong Peek()
        {
            var start = (int)(_at >> 3);
            var word = start <= _bytes.Length - 8
                ? BinaryPrimitives.ReadUInt64LittleEndian(_bytes[start..])
                : Last(_bytes, start);
            return word >> (int)(_at & 7);
        }

        public void Skip(int count) => _at += count;

        public ulong Read(int count)
        {
            if (count > 56)
            {
                var low = Read(32);
                return low | (Read(count - 32) << 32);
            }

            var value = Peek() & ((1ul << count) - 1);
            _at += count;
            return value;
        }

        /// <summary>Apart from <see cref="Peek"/>, because a method with a stackalloc is never inlined.</summary>
        private static ulong Last(ReadOnlySpan<byte> bytes, int start)
        {
            Span<byte> last = stackalloc byte[sizeof(ulong)];
            last.Clear();
            bytes[Math.Min(start, bytes.Length)..].CopyTo(last);
            return BinaryPrimitives.ReadUInt64LittleEndian(last);
        }
    }
}
