using static Trefoil.KeyValue.Handlers.Geo.GeoPoint;

namespace Trefoil.KeyValue.Handlers.Geo;

/// <summary>The area of a search. Lengths are in metres. Distances are measured from <c>centre</c>, <c>reach</c> is the
/// extent from there, and <c>bounds</c> is the bounding box.</summary>
internal abstract class GeoShape(GeoPoint centre, double reach, (GeoPoint SouthWest, GeoPoint NorthEast) bounds)
{
    /// <summary>Half the width of the Web Mercator map.</summary>
    private const double HalfMap = 20037726.37;

    /// <summary>The order of the cells is the order of an unsorted reply.</summary>
    private static readonly (int East, int North)[] Neighbours =
        [(0, 0), (0, 1), (0, -1), (1, 0), (-1, 0), (1, 1), (-1, 1), (1, -1), (-1, -1)];

    public GeoPoint Centre => centre;

    /// <summary>A point's distance from the centre; null if it is outside.</summary>
    public abstract double? Locate(GeoPoint point);

    /// <summary>At most nine cells that cover the shape: the centre's, and neighbours that the bounds touch.</summary>
    public IEnumerable<GeoCell> Cover()
    {
        var (low, high) = bounds;
        var cell = GeoCell.Of(centre.Clamped, FirstLevel());
        if (cell.Level > 1
            && (cell.Moved(0, 1).NorthEast.Latitude < high.Latitude
                || cell.Moved(0, -1).SouthWest.Latitude > low.Latitude
                || cell.Moved(1, 0).NorthEast.Longitude < high.Longitude
                || cell.Moved(-1, 0).SouthWest.Longitude > low.Longitude))
        {
            cell = GeoCell.Of(centre.Clamped, cell.Level - 1);
        }

        var (from, to) = (cell.SouthWest, cell.NorthEast);
        return Neighbours.Where(step => cell.Level == 1 || !IsNeedless(step.East, step.North))
            .Select(step => cell.Moved(step.East, step.North)).Distinct();

        bool IsNeedless(int east, int north) =>
            (north < 0 && from.Latitude < low.Latitude) || (north > 0 && to.Latitude > high.Latitude)
            || (east < 0 && from.Longitude < low.Longitude) || (east > 0 && to.Longitude > high.Longitude);
    }

    /// <summary>The bounding box of an extent around a centre. It is widest at the edge nearer the pole.</summary>
    protected static (GeoPoint, GeoPoint) Around(GeoPoint centre, double halfWidth, double halfHeight)
    {
        var up = halfHeight / EarthRadius / Degree;
        var edge = centre.Latitude < 0 ? centre.Latitude - up : centre.Latitude + up;
        var across = halfWidth / EarthRadius / Math.Cos(edge * Degree) / Degree;
        return (
            new(centre.Longitude - across, centre.Latitude - up),
            new(centre.Longitude + across, centre.Latitude + up));
    }

    /// <summary>Cells somewhat larger than the reach, and larger still near the poles, where they are narrow.</summary>
    private int FirstLevel()
    {
        if (reach == 0)
        {
            return GeoCell.Finest;
        }

        var level = Math.Abs(centre.Latitude) switch { > 80 => -3, > 66 => -2, _ => -1 };
        for (var size = reach; size < HalfMap && level < GeoCell.Finest; size *= 2)
        {
            level++;
        }

        return Math.Max(level, 1);
    }
}

internal sealed class GeoCircle(GeoPoint centre, double radius)
    : GeoShape(centre, radius, Around(centre, radius, radius))
{
    private readonly double _radius = radius;

    public override double? Locate(GeoPoint point) =>
        Centre.Distance(point) is var distance && distance <= _radius ? distance : null;
}

/// <summary>Its width is measured along each point's own parallel.</summary>
internal sealed class GeoBox(GeoPoint centre, double halfWidth, double halfHeight) : GeoShape(
    centre, Math.Sqrt((halfWidth * halfWidth) + (halfHeight * halfHeight)), Around(centre, halfWidth, halfHeight))
{
    private readonly (double Width, double Height) _half = (halfWidth, halfHeight);

    public override double? Locate(GeoPoint point) =>
        point.MeridianDistance(Centre) <= _half.Height
            && point.Distance(point with { Longitude = Centre.Longitude }) <= _half.Width
            ? Centre.Distance(point)
            : null;
}

/// <summary>Its edges are straight in longitude and latitude, and none crosses the antimeridian.</summary>
internal sealed class GeoPolygon : GeoShape
{
    private readonly GeoPoint[] _vertices;

    private GeoPolygon(GeoPoint[] vertices, GeoPoint centre, double reach, (GeoPoint, GeoPoint) bounds)
        : base(centre, reach, bounds) => _vertices = vertices;

    /// <summary>The centre is the mean of the vertices as vectors in space.</summary>
    public static GeoPolygon Of(GeoPoint[] vertices)
    {
        var (x, y, z) = (0.0, 0.0, 0.0);
        foreach (var (longitude, latitude) in vertices)
        {
            x += Math.Cos(latitude * Degree) * Math.Cos(longitude * Degree);
            y += Math.Cos(latitude * Degree) * Math.Sin(longitude * Degree);
            z += Math.Sin(latitude * Degree);
        }

        var centre = new GeoPoint(Math.Atan2(y, x) / Degree, Math.Atan2(z, Math.Sqrt((x * x) + (y * y))) / Degree);
        var low = new GeoPoint(vertices.Min(vertex => vertex.Longitude), vertices.Min(vertex => vertex.Latitude));
        var high = new GeoPoint(vertices.Max(vertex => vertex.Longitude), vertices.Max(vertex => vertex.Latitude));
        GeoPoint[] corners = [low, high, low with { Latitude = high.Latitude }, high with { Latitude = low.Latitude }];
        return new(vertices, centre, corners.Max(centre.Distance), (low, high));
    }

    /// <summary>The even-odd rule: a point is inside if an odd number of edges pass east of it.</summary>
    public override double? Locate(GeoPoint point)
    {
        var (crossings, to) = (0, _vertices[^1]);
        foreach (var from in _vertices)
        {
            if (from.Latitude > point.Latitude != to.Latitude > point.Latitude)
            {
                var offset =
                    (to.Longitude - from.Longitude) * (point.Latitude - from.Latitude) / (to.Latitude - from.Latitude);
                crossings += point.Longitude < offset + from.Longitude ? 1 : 0;
            }

            to = from;
        }

        return crossings % 2 == 1 ? Centre.Distance(point) : null;
    }
}
