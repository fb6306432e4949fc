namespace Trefoil.KeyValue.Engine.Values;

/// <summary>The sizes up to which collections are packed: Valkey's <c>*-max-listpack-*</c> settings.</summary>
/// <remarks>A change applies to later writes. The form is not logged, so copies of a value may differ in it.</remarks>
internal sealed class PackingLimits
{
    /// <summary>Packed collections are searched linearly, so no setting lets them grow beyond this.</summary>
    public const int MaxEntries = 1 << 16;

    /// <summary>Bytes of a list's chunk when the setting counts elements.</summary>
    private const int CountedChunkBytes = 8192;

    /// <summary>For values that are not stored under a key. Never modified.</summary>
    public static PackingLimits Default { get; } = new();

    public long HashEntries { get; set; } = 512;

    public long HashLength { get; set; } = 64;

    public long SetIntegers { get; set; } = 512;

    public long SetEntries { get; set; } = 128;

    public long SetLength { get; set; } = 64;

    public long SortedEntries { get; set; } = 128;

    public long SortedLength { get; set; } = 64;

    /// <summary>Elements in a chunk of a list, or -1 to -5 for 4 to 64 KiB.</summary>
    public long ListSize { get; set; } = -2;

    /// <summary>The maximum size of a chunk, unless a single element is larger.</summary>
    public int ChunkBytes => ListSize < 0 ? 2048 << (int)Math.Min(-ListSize, 5) : CountedChunkBytes;

    public int ChunkElements => ListSize < 0 ? int.MaxValue : (int)Math.Max(ListSize, 1);

    /// <summary>Whether a packed collection of <paramref name="count"/> entries may take one more.</summary>
    public static bool HasRoom(int count, long limit) => count < limit && count < MaxEntries;
}
