namespace Trefoil.Storage.Ordered;

/// <summary>Deleted pairs that take disk space until their range of keys is compacted.</summary>
/// <param name="From">The first key of the range. Reports with the same one add up.</param>
/// <param name="To">A key above the range.</param>
/// <param name="WorthBytes">Freeing the pairs is worth rewriting so many bytes.</param>
internal readonly record struct Garbage(byte[] From, byte[] To, long WorthBytes)
{
    /// <summary>The worth of a range that has nothing else, so that its compaction writes nothing.</summary>
    public const long Everything = 1L << 60;
}
