using System.Buffers;
using Trefoil.Http;
using Trefoil.Wire;

namespace Trefoil.Assertions.Http;

/// <summary>A body as it arrives. It takes from the budget what came, and as much again at most: a length that is only announced takes nothing.</summary>
/// <param name="budget">What all bodies together may take.</param>
/// <param name="longest">Bytes expected at most: the buffer does not grow beyond it unless more came.</param>
internal sealed class RequestBody(MemoryShare budget, int longest)
{
    private const int Smallest = 1024;

    private byte[] _bytes = [];
    private long _taken;

    /// <summary>Bytes that came.</summary>
    public int Length { get; private set; }

    /// <summary>After a refused append: whether it would have been refused without other bodies too.</summary>
    public bool NeverFits { get; private set; }

    /// <summary>What came; not to be used after <see cref="Release"/>.</summary>
    public ReadOnlyMemory<byte> Written => _bytes.AsMemory(0, Length);

    /// <summary>Adds what came; false, and nothing added, if the budget does not have as much.</summary>
    public bool TryAppend(in ReadOnlySequence<byte> part)
    {
        var needed = Length + (int)part.Length;
        if (needed > _bytes.Length && !TryGrow(needed))
        {
            return false;
        }

        part.CopyTo(_bytes.AsSpan(Length));
        Length = needed;
        return true;
    }

    /// <summary>Gives the memory back.</summary>
    public void Release()
    {
        budget.Return(_taken);
        (_taken, _bytes, Length) = (0, [], 0);
    }

    private bool TryGrow(int needed)
    {
        // While it is copied there are both buffers, so both are taken.
        var size = (int)Math.Max(needed, Math.Min(longest, Math.Max(Smallest, 2L * _bytes.Length)));
        if (budget.TryAllocate(size, Buffers.Allocate) is not { } larger)
        {
            NeverFits = !budget.CanEverHold(_taken + size);
            return false;
        }

        Written.CopyTo(larger);
        budget.Return(_taken);
        (_bytes, _taken) = (larger, size);
        return true;
    }
}
