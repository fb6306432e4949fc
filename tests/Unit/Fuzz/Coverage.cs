using System.Numerics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using SharpFuzz.Common;

namespace Trefoil.Unit.Fuzz;

/// <summary>Reads the branch counters that SharpFuzz adds to assemblies. Without them nothing is ever new.</summary>
internal sealed unsafe class Coverage
{
    private const int Counters = 1 << 16;

    private readonly byte[] _seen = new byte[Counters];

    public int Branches => _seen.Count(seen => seen != 0);

    /// <summary>Instrumented code writes through this pointer from its first instruction on.</summary>
    [ModuleInitializer]
    internal static void Allocate() => Trace.SharedMem = (byte*)NativeMemory.AllocZeroed(Counters);

    /// <summary>Whether a branch ran since the last call that had not run before, or not about that often.</summary>
    public bool TakeNews()
    {
        var counters = new Span<byte>(Trace.SharedMem, Counters);
        var isNew = false;
        for (var at = 0; counters[at..].IndexOfAnyExcept((byte)0) is >= 0 and var skipped; counters[at] = 0)
        {
            at += skipped;
            var magnitude = (byte)(1 << BitOperations.Log2(counters[at]));
            isNew |= (_seen[at] & magnitude) == 0;
            _seen[at] |= magnitude;
        }

        Trace.PrevLocation = 0;
        return isNew;
    }
}
