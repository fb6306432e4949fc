namespace Trefoil.TimeSeries.Model;

/// <summary>The first eight bytes of a point in a <see cref="PointBatch"/>.</summary>
/// <param name="Bits">Bit 0 refused, 1 its series is new, 2 its set of fields is new, 3 it has texts; 16 bits fields, 24 bits series, 20 bits set of fields.</param>
internal readonly record struct PointHead(ulong Bits)
{
    public const int MaxSeries = 1 << 24;
    public const int MaxShapes = 1 << 20;

    /// <summary>What <see cref="IsRefused"/> looks at, in the first byte.</summary>
    public const byte Refused = 1;

    public PointHead(int fields, int series, int shape, bool newSeries, bool newShape, bool hasTexts)
        : this((newSeries ? 2ul : 0) | (newShape ? 4ul : 0) | (hasTexts ? 8ul : 0) | ((ulong)fields << 4) | ((ulong)series << 20) | ((ulong)shape << 44))
    {
    }

    /// <summary>The store did not take the point: a replay skips it.</summary>
    public bool IsRefused => (Bits & Refused) != 0;

    /// <summary>The key of its series follows.</summary>
    public bool HasNewSeries => (Bits & 2) != 0;

    /// <summary>Its set of fields follows.</summary>
    public bool HasNewShape => (Bits & 4) != 0;

    /// <summary>Its texts follow the values.</summary>
    public bool HasTexts => (Bits & 8) != 0;

    /// <summary>How many there are.</summary>
    public int Fields => (int)(Bits >> 4) & 0xFFFF;

    /// <summary>Number of the series in this batch.</summary>
    public int Series => (int)(Bits >> 20) & (MaxSeries - 1);

    /// <summary>Number of the set of fields in this batch.</summary>
    public int Shape => (int)(Bits >> 44);
}
