namespace Trefoil.TimeSeries.Store;

/// <summary>What memory holds of a <see cref="Series"/>, which describes these fields.</summary>
/// <remarks>It has no references, so the garbage collector does not scan it. The order leaves no padding.</remarks>
internal struct SeriesState
{
    public SeriesFront Front;
    public volatile bool KnowsBounds;
    public bool WasLoaded;
    public bool IsInColdIndex;
    public ushort Shard;
    public ulong Since;
    public ulong Until;
    public long FirstNs;
    public long LastNs;
    public long LastGroupStartNs;
    public long LastGroupEndNs;
    public KeyPlace Key;
    public int Number;

    /// <summary>Its place among the measurements of its <see cref="SeriesPages"/>.</summary>
    public int Measurement;

    public int LastOutOfOrder;

    /// <summary>-1 if the last group is unknown.</summary>
    public short LastGroupRows;

    public short RowsBeforeLast;

    public static SeriesState Of(int number, int shard, ulong since) => new()
    {
        Number = number,
        Shard = checked((ushort)shard),
        Since = since,
        Until = ulong.MaxValue,
        FirstNs = long.MaxValue,
        LastNs = long.MinValue,
        LastGroupRows = -1,
        RowsBeforeLast = -1,
    };
}
