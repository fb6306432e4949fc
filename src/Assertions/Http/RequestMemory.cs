using System.Buffers;
using Trefoil.Http;

namespace Trefoil.Assertions.Http;

/// <summary>Counts what one request reads and answers, until it ends. One thread at a time.</summary>
internal sealed class RequestMemory(MemoryShare share)
{
    /// <summary>So much is not counted, which spares small requests the share's lock.</summary>
    private const int FreeBytes = 32 << 10;

    private long _used;
    private long _taken;

    public MemoryShare Share => share;

    /// <summary>Only a read may be refused midway. Other requests are counted beyond the limit.</summary>
    public bool MayRefuse { get; set; }

    /// <summary>Whether a retry could help a request that was refused.</summary>
    public bool CanEverFit => share.CanEverHold(Wanted);

    /// <summary>An eighth more than is used, so that the share is seldom asked.</summary>
    private long Wanted => _used + (_used / 8);

    /// <summary>Counts so many more bytes.</summary>
    /// <exception cref="InsufficientMemoryException">They do not fit, and the request may be refused.</exception>
    public void Hold(long bytes)
    {
        _used += bytes;
        if (_used <= FreeBytes + _taken)
        {
            return;
        }

        var more = Wanted - _taken;
        if (!MayRefuse)
        {
            share.Take(more);
        }
        else if (!share.TryTake(more))
        {
            var freeMib = Math.Max(0, share.Free + _taken) >> 20;
            throw new InsufficientMemoryException(
                $"this read needs more than {_used >> 20} MiB, and of the {share.Limit >> 20} MiB for reads of claims "
                + $"{freeMib} are free: {(CanEverFit ? "retry, " : "")}ask for less, or give the node more memory");
        }

        _taken += more;
    }

    public void Release()
    {
        if (_taken > 0)
        {
            share.Return(_taken);
        }

        (_used, _taken) = (0, 0);
    }

    /// <summary>A buffer that is counted before it grows.</summary>
    internal sealed class Buffer(RequestMemory memory) : IBufferWriter<byte>
    {
        private readonly ArrayBufferWriter<byte> _bytes = new(512);

        public ReadOnlyMemory<byte> Written => _bytes.WrittenMemory;

        public void Advance(int count) => _bytes.Advance(count);

        public Memory<byte> GetMemory(int sizeHint = 0)
        {
            if (_bytes.FreeCapacity < Math.Max(1, sizeHint))
            {
                memory.Hold(Math.Max(sizeHint, _bytes.Capacity));
            }

            return _bytes.GetMemory(sizeHint);
        }

        public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;
    }
}
