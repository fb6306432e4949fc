namespace Trefoil.KeyValue.Handlers.Geo;

/// <summary>Column <c>X</c> and row <c>Y</c> of the map divided into 2^<c>Level</c> columns and rows.</summary>
/// <remarks>A member's score is the geohash of its finest cell: the interleaved bits of column and row. Every coarser
/// cell is therefore one range of scores.</remarks>
internal readonly record struct GeoCell(uint X, uint Y, int Level)
{
    public const int Finest = 26;

    private const double TwoTo64 = 18446744073709551616.0;

    public ulong Hash => (Spread(X) << 1) | Spread(Y);

    /// <summary>The scores of the members in it; the end is exclusive.</summary>
    public (double First, double End) Scores => (Hash << (2 * (Finest - Level)), (Hash + 1) << (2 * (Finest - Level)));

    public GeoPoint SouthWest => Corner(X, Y);

    public GeoPoint NorthEast => Corner(X + 1, Y + 1);

    /// <summary>The cell containing a point, on a map that extends to <paramref name="maxLatitude"/>.</summary>
    public static GeoCell Of(GeoPoint point, int level = Finest, double maxLatitude = GeoPoint.MaxLatitude) => new(
        (uint)((point.Longitude + GeoPoint.MaxLongitude) / (2 * GeoPoint.MaxLongitude) * (1 << level)),
        (uint)((point.Latitude + maxLatitude) / (2 * maxLatitude) * (1 << level)),
        level);

    /// <summary>The centre of a score's cell. A non-geohash score gives the same position as Valkey on x64.</summary>
    public static GeoPoint PointOf(double score)
    {
        var hash = score >= TwoTo64 ? 0 : score >= 0 ? (ulong)score : (ulong)(long)score;
        var cell = new GeoCell(Gather(hash >> 1), Gather(hash), Finest);
        var (low, high) = (cell.SouthWest, cell.NorthEast);
        return new GeoPoint((low.Longitude + high.Longitude) / 2, (low.Latitude + high.Latitude) / 2).Clamped;
    }

    /// <summary>A neighbour. The map wraps around in both directions.</summary>
    public GeoCell Moved(int east, int north) => new(Wrap(X, east), Wrap(Y, north), Level);

    private uint Wrap(uint index, int by) => by == 0 ? index : (uint)(index + by) & ((1u << Level) - 1);

    private GeoPoint Corner(uint x, uint y) => new(
        -GeoPoint.MaxLongitude + ((double)x / (1 << Level) * (2 * GeoPoint.MaxLongitude)),
        -GeoPoint.MaxLatitude + ((double)y / (1 << Level) * (2 * GeoPoint.MaxLatitude)));

    /// <summary>Moves bit n to bit 2n.</summary>
    private static ulong Spread(ulong bits)
    {
        bits = (bits | (bits << 16)) & 0x0000FFFF0000FFFF;
        bits = (bits | (bits << 8)) & 0x00FF00FF00FF00FF;
        bits = (bits | (bits << 4)) & 0x0F0F0F0F0F0F0F0F;
        bits = (bits | (bits << 2)) & 0x3333333333333333;
        return (bits | (bits << 1)) & 0x5555555555555555;
    }

    /// <summary>Moves bit 2n to bit n.</summary>
    private static uint Gather(ulong bits)
    {
        bits &= 0x5555555555555555;
        bits = (bits | (bits >> 1)) & 0x3333333333333333;
        bits = (bits | (bits >> 2)) & 0x0F0F0F0F0F0F0F0F;
        bits = (bits | (bits >> 4)) & 0x00FF00FF00FF00FF;
        bits = (bits | (bits >> 8)) & 0x0000FFFF0000FFFF;
        return (uint)(bits | (bits >> 16));
    }
}
