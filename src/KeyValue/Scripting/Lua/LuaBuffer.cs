using System.Text;

namespace Trefoil.KeyValue.Scripting.Lua;

/// <summary>Bytes under construction, which count toward the memory limit. Disposing returns it to its state.</summary>
internal sealed unsafe class LuaBuffer(LuaState state, Stack<LuaBuffer> pool) : IDisposable
{
    private const int KeptCapacity = 1024;

    private byte* _bytes;
    private int _capacity;

    public int Length { get; private set; }

    public ReadOnlySpan<byte> Bytes => new(_bytes, Length);

    /// <summary>Adds that many bytes, for the caller to fill.</summary>
    public Span<byte> Extend(long count)
    {
        if (count > _capacity - Length)
        {
            Grow(count);
        }

        var added = new Span<byte>(_bytes + Length, (int)count);
        Length += (int)count;
        return added;
    }

    public void Append(byte value) => Extend(1)[0] = value;

    public void Append(byte value, int count) => Extend(Math.Max(count, 0)).Fill(value);

    public void Append(ReadOnlySpan<byte> bytes) => bytes.CopyTo(Extend(bytes.Length));

    public void Append(string latin1) => Encoding.Latin1.GetBytes(latin1, Extend(latin1.Length));

    public void AppendNumber(double value, int precision = 14)
    {
        var used = LuaNumbers.Format(value, Extend(LuaNumbers.MaxLength), precision);
        Length -= LuaNumbers.MaxLength - used;
    }

    /// <summary>Appends a string, or a number as text, and returns false for other types.</summary>
    public bool TryAppend(LuaStack stack, int index)
    {
        var type = stack.TypeOf(index);
        if (type == LuaType.Number)
        {
            AppendNumber(stack.ToNumber(index));
        }
        else if (type == LuaType.String)
        {
            Append(stack.ToBytes(index));
        }

        return type is LuaType.Number or LuaType.String;
    }

    public void Insert(int at, string latin1)
    {
        _ = Extend(latin1.Length);
        var tail = new Span<byte>(_bytes + at, Length - at);
        tail[..^latin1.Length].CopyTo(tail[latin1.Length..]);
        Encoding.Latin1.GetBytes(latin1, tail);
    }

    /// <summary>Pushes the bytes as a string, and returns 1.</summary>
    public int Push(LuaStack stack) => stack.Return(Bytes);

    public void Dispose()
    {
        Length = 0;
        if (_capacity > KeptCapacity)
        {
            Free();
        }

        pool.Push(this);
    }

    public void Free()
    {
        _bytes = (byte*)state.Heap->Move(_bytes, (nuint)_capacity, 0);
        _capacity = 0;
    }

    private void Grow(long count)
    {
        var needed = Length + Math.Min(count, int.MaxValue + 1L);
        state.Reserve(needed - _capacity);
        var room = _capacity + Math.Max(0, state.MemoryLimit - state.MemoryUsed);
        var capacity = (int)Math.Max(needed, Math.Min(Math.Max(KeptCapacity, _capacity * 3L / 2), room));
        var moved = (byte*)state.Heap->Move(_bytes, (nuint)_capacity, (nuint)capacity);
        _bytes = moved is null ? throw new InsufficientMemoryException() : moved;
        _capacity = capacity;
    }
}
