using System.Buffers;
using System.Buffers.Binary;

namespace Trefoil.KeyValue.Handlers.HyperLogLog;

/// <summary>A HyperLogLog in Redis' string format. Reads the stored bytes in place and copies on write.</summary>
/// <remarks>The header is <c>HYLL</c>, the encoding, three unused bytes and the cached count, whose top bit marks it
/// stale. <see cref="DenseForm"/> or <see cref="SparseRun"/>s follow. Clients can write any bytes, so methods return
/// false on malformed runs.</remarks>
internal ref struct Sketch
{
    private const int EncodingAt = 4;
    private const int CountAt = 8;
    private const int HeaderBytes = 16;
    private const int DenseBytes = HeaderBytes + DenseForm.Bytes;
    private const byte StaleBit = 0x80;

    /// <summary>How many codes Redis examines for merging after a change. The bytes depend on it.</summary>
    private const int MergeSteps = 5;

    private readonly long _maxSparseBytes;
    private byte[]? _copy;

    /// <summary>A sketch over bytes that passed <see cref="HasHeader"/>, or over <see cref="Empty"/>.</summary>
    public Sketch(ReadOnlySpan<byte> bytes, long maxSparseBytes)
    {
        Bytes = bytes;
        _maxSparseBytes = maxSparseBytes;
    }

    public static ReadOnlySpan<byte> Empty => [0x48, 0x59, 0x4c, 0x4c, 1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0x7f, 0xff];

    public ReadOnlySpan<byte> Bytes { get; private set; }

    public readonly ReadOnlySpan<byte> Body => Bytes[HeaderBytes..];

    public readonly bool IsDense => Bytes[EncodingAt] == 0;

    /// <summary>Whether <see cref="Bytes"/> is now a modified copy of the original bytes.</summary>
    public readonly bool IsChanged => _copy is not null;

    /// <summary>Null if it is stale.</summary>
    public readonly long? CachedCount =>
        BinaryPrimitives.ReadInt64LittleEndian(Bytes[CountAt..]) is >= 0 and var count ? count : null;

    public static bool HasHeader(ReadOnlySpan<byte> bytes) => bytes.Length >= HeaderBytes && bytes.StartsWith("HYLL"u8)
        && (bytes[EncodingAt] == 1 || (bytes[EncodingAt] == 0 && bytes.Length == DenseBytes));

    public void Cache(long count) => BinaryPrimitives.WriteInt64LittleEndian(Resize(Bytes.Length)[CountAt..], count);

    public void MarkStale() => Resize(Bytes.Length)[HeaderBytes - 1] |= StaleBit;

    /// <summary>Raises each of <see cref="Registers.Count"/> bytes to its register here.</summary>
    public readonly bool TryMergeInto(scoped Span<byte> registers)
    {
        if (IsDense)
        {
            DenseForm.MergeInto(Body, registers);
        }

        return IsDense || SparseRun.TryMergeInto(Body, registers);
    }

    public readonly bool TryEstimate(out long count)
    {
        Span<byte> registers = stackalloc byte[Registers.Count];
        registers.Clear();
        var isValid = TryMergeInto(registers);
        count = isValid ? Registers.Estimate(registers) : 0;
        return isValid;
    }

    /// <summary>Makes a register at least <paramref name="value"/>. The caller marks the count stale.</summary>
    public bool TryRaise(int index, int value)
    {
        if (!IsDense)
        {
            return value <= SparseRun.MaxValue
                ? TryRaiseSparse(index, value)
                : TryMakeDense() && TryRaise(index, value);
        }

        if (DenseForm.Get(Body, index) < value)
        {
            DenseForm.Set(Resize(DenseBytes)[HeaderBytes..], index, value);
        }

        return true;
    }

    public bool TryMakeDense()
    {
        if (IsDense)
        {
            return true;
        }

        Span<byte> registers = stackalloc byte[Registers.Count];
        registers.Clear();
        if (!TryMergeInto(registers))
        {
            return false;
        }

        var bytes = Resize(DenseBytes);
        bytes[EncodingAt] = 0;
        for (var index = 0; index < registers.Length; index++)
        {
            DenseForm.Set(bytes[HeaderBytes..], index, registers[index]);
        }

        return true;
    }

    public void Dispose()
    {
        if (_copy is not null)
        {
            ArrayPool<byte>.Shared.Return(_copy);
            _copy = null;
        }
    }

    /// <summary>Splits the run that contains the register into up to three runs.</summary>
    private bool TryRaiseSparse(int index, int value)
    {
        var (previous, at, skipped) = (HeaderBytes, HeaderBytes, index);
        SparseRun run;
        while (SparseRun.TryRead(Bytes, at, out run) && skipped >= run.Length)
        {
            (previous, at, skipped) = (at, at + run.Bytes, skipped - run.Length);
        }

        if (run.Bytes == 0 || run.Value >= value)
        {
            return run.Bytes > 0;
        }

        Span<byte> codes = stackalloc byte[5];
        var length = SparseRun.Write(codes, run.Value, skipped);
        length += SparseRun.Write(codes[length..], value, 1);
        length += SparseRun.Write(codes[length..], run.Value, run.Length - skipped - 1);
        if (length > run.Bytes && Bytes.Length + length - run.Bytes > _maxSparseBytes)
        {
            return TryMakeDense() && TryRaise(index, value);
        }

        Replace(at, run.Bytes, codes[..length]);
        MergeRuns(previous);
        return true;
    }

    private void MergeRuns(int at)
    {
        Span<byte> code = stackalloc byte[1];
        for (var step = 0; step < MergeSteps && SparseRun.TryRead(Bytes, at, out var run); step++)
        {
            if (run.Value > 0 && SparseRun.TryRead(Bytes, at + 1, out var next) && next.Value == run.Value
                && run.Length + next.Length <= SparseRun.MaxValueLength)
            {
                SparseRun.Write(code, run.Value, run.Length + next.Length);
                Replace(at, 2, code);
            }
            else
            {
                at += run.Bytes;
            }
        }
    }

    private void Replace(int at, int removed, scoped ReadOnlySpan<byte> inserted)
    {
        var (before, after) = (Bytes.Length, Bytes.Length + inserted.Length - removed);
        var bytes = Resize(Math.Max(before, after));
        bytes[(at + removed)..before].CopyTo(bytes[(at + inserted.Length)..]);
        inserted.CopyTo(bytes[at..]);
        Bytes = bytes[..after];
    }

    /// <summary>The writable bytes, truncated or extended to a length. Added bytes are undefined.</summary>
    private Span<byte> Resize(int length)
    {
        if (_copy is null || _copy.Length < length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(length, Bytes.Length));
            Bytes.CopyTo(larger);
            Dispose();
            _copy = larger;
        }

        Bytes = _copy.AsSpan(0, length);
        return _copy.AsSpan(0, length);
    }
}
