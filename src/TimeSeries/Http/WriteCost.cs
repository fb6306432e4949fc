using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Http;

/// <summary>The memory that a write takes beside its body, from its parsing until its answer.</summary>
/// <remarks>A test compares it with the real heap.</remarks>
internal static class WriteCost
{
    /// <summary>For its place in the body and in a part, and for its refusal.</summary>
    private const int PointBytes = 32;

    /// <summary>For the tables that split a write, find its new fields and apply the limits.</summary>
    private const int SeriesBytes = 256;

    private const int FixedBytes = 16 << 10;

    /// <summary>What a write reserves before it is parsed. It is enough if each line is a series of its own.</summary>
    /// <param name="text">Line protocol.</param>
    /// <param name="most">Beyond this, it reserves only what lines of a few series would take.</param>
    public static long Estimate(ReadOnlySpan<byte> text, long most)
    {
        var lines = text.Count((byte)'\n') + 1L;
        var least = FixedBytes + (2L * text.Length) + (lines * 2 * PointBytes);
        return Math.Max(least, Math.Min(least + (lines * (SeriesBytes + 128)), most));
    }

    /// <summary>The same for Prometheus' samples. Each takes about 16 bytes there, and 24 in a batch.</summary>
    public static long EstimateSamples(int length) => FixedBytes + (5L * length);

    /// <summary>What a parsed write will take at most: its loader, a copy in parts, and the tables.</summary>
    public static long Of(PointLoader loader) => FixedBytes + loader.HeldBytes + OfSending(loader.Batch);

    private static long OfSending(PointBatch batch) =>
        batch.Bytes.Length + ((long)PointBytes * batch.Count) + ((long)SeriesBytes * batch.SeriesCount);
}
