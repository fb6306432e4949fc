using System.Buffers;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Dispatch;
using Trefoil.Wire;

namespace Trefoil.KeyValue.Transport;

/// <summary>A connection's unprocessed input, in one pooled buffer. An idle connection holds none.</summary>
internal sealed class QueryBuffer : IDisposable
{
    private const int MinBytes = 512;

    private byte[] _bytes = [];
    private int _start;
    private int _end;

    public int Length => _end - _start;

    public void Append(ReadOnlySequence<byte> bytes, long needed)
    {
        var room = Reserve((int)bytes.Length, needed);
        bytes.CopyTo(room);
        _end += (int)bytes.Length;
    }

    public void Append(ReadOnlySpan<byte> bytes, long needed)
    {
        bytes.CopyTo(Reserve(bytes.Length, needed));
        _end += bytes.Length;
    }

    /// <summary>Runs the complete commands, and releases the buffer once it is empty.</summary>
    public LoopState Run(CommandLoop commands)
    {
        var state = commands.Run(_bytes, ref _start, _end, CommandLoop.PauseBytes);
        if (_start == _end && state == LoopState.Hungry)
        {
            Dispose();
        }

        Report(commands.Client);
        return state;
    }

    /// <summary>Publishes the buffer's size for CLIENT LIST.</summary>
    public void Report(Connection client)
    {
        client.QueryBytes = Length;
        client.QueryCapacity = _bytes.Length;
    }

    /// <summary>Returns at least <paramref name="count"/> free bytes. Call <see cref="Added"/> next.</summary>
    public Span<byte> Reserve(int count, long needed)
    {
        if (_bytes.Length - _end < count)
        {
            // Reserve a bulk's announced size, but at most four times what has arrived, so a client cannot claim half a
            // gigabyte by announcing it. For queued commands grow by half, which keeps copying linear.
            var wanted = Math.Max(
                Length + count, needed > Length ? Math.Min(needed, 4L * (Length + count)) : Length * 3L / 2);
            var larger = Buffers.Rent((int)Math.Min(Math.Max(wanted, MinBytes), Array.MaxLength));
            _bytes.AsSpan(_start, Length).CopyTo(larger);
            var length = Length;
            Dispose();
            (_bytes, _end) = (larger, length);
        }

        return _bytes.AsSpan(_end);
    }

    /// <summary>Commits <paramref name="count"/> bytes written to the span from <see cref="Reserve"/>.</summary>
    public void Added(int count) => _end += count;

    public void Dispose()
    {
        if (_bytes.Length > 0)
        {
            Buffers.Return(_bytes);
        }

        _bytes = [];
        _start = _end = 0;
    }
}
