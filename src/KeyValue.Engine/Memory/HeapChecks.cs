namespace Trefoil.KeyValue.Engine.Memory;

/// <summary>The checking mode of the allocator, for tests. It changes no size, and costs nothing while off.</summary>
/// <remarks>New blocks are filled with one pattern and freed blocks with another, so reading either gives visibly wrong
/// data. An overrun, a write after free, a double free and a free with the wrong size throw.</remarks>
internal static unsafe class HeapChecks
{
    /// <summary>The AppContext switch, or environment variable, that turns the checks on.</summary>
    public const string Switch = "DOTNET_TrefoilHeapChecks";

    public static readonly bool IsOn = Environment.GetEnvironmentVariable(Switch) is { } value
        ? value == "1"
        : AppContext.TryGetSwitch(Switch, out var isOn) && isOn;

    private const byte Fresh = 0xCD;
    private const byte Poison = 0xDD;
    private const int LinkEnd = Slab.LinkOffset + sizeof(int);

    [ThreadStatic]
    private static long _balance;

    /// <summary>Bytes that this thread has allocated, less those it has freed.</summary>
    public static long Balance => _balance;

    /// <summary>Defragmentation on this thread moves every block that it visits.</summary>
    [field: ThreadStatic]
    public static bool MovesEverything { get => IsOn && field; set; }

    /// <summary>This thread frees large values synchronously, so that <see cref="Balance"/> counts them.</summary>
    [field: ThreadStatic]
    public static bool FreesAtOnce { get => IsOn && field; set; }

    public static void Require(bool condition, string fault)
    {
        if (!condition)
        {
            throw new InvalidOperationException($"Native heap: {fault}.");
        }
    }

    public static void Allocated(byte* block, long size)
    {
        if (IsOn)
        {
            _balance += SlabHeap.RoundUp(size);
            new Span<byte>(block, (int)Math.Min(size, Segment.PageSize)).Fill(Fresh);
            Slack(block, size).Fill(Fresh);
        }
    }

    public static void Freeing(byte* block, long size)
    {
        if (IsOn)
        {
            Require(!Slack(block, size).ContainsAnyExcept(Fresh), "a block was overrun, or is not in use");
            _balance -= SlabHeap.RoundUp(size);
        }
    }

    /// <summary>Called under the size class's lock.</summary>
    public static void Returning(Slab* slab, byte* block, int size)
    {
        if (!IsOn)
        {
            return;
        }

        Require(slab->Used > 0, "a block was freed twice");
        Require(slab->BlockSize == size && (block - slab->Start) % size == 0, "a block has another size");
        for (var free = IsPoisoned(block, size) ? slab->FirstFree : 0; free != 0;)
        {
            Require(slab->Start + free - 1 != block, "a block was freed twice");
            free = *(int*)(slab->Start + free - 1 + Slab.LinkOffset);
        }

        new Span<byte>(block, size).Fill(Poison);
    }

    public static void Reusing(byte* block, int size)
    {
        if (IsOn)
        {
            Require(IsPoisoned(block, size), "a block was written after it was freed");
        }
    }

    private static bool IsPoisoned(byte* block, int size) =>
        !new Span<byte>(block, Slab.LinkOffset).ContainsAnyExcept(Poison)
        && !new Span<byte>(block + LinkEnd, size - LinkEnd).ContainsAnyExcept(Poison);

    private static Span<byte> Slack(byte* block, long size) =>
        new(block + size, (int)(SlabHeap.RoundUp(size) - size));
}
