namespace Trefoil.KeyValue.Handlers.Geo;

/// <summary>A position in degrees, on the sphere that Redis uses.</summary>
/// <remarks>Replies show every digit, so the order of floating-point operations here and in the shapes is part of the
/// contract.</remarks>
internal readonly record struct GeoPoint(double Longitude, double Latitude)
{
    public const double MaxLongitude = 180;

    /// <summary>Where the Web Mercator map ends.</summary>
    public const double MaxLatitude = 85.05112878;

    /// <summary>In metres.</summary>
    public const double EarthRadius = 6372797.560856;

    /// <summary>One degree in radians.</summary>
    public const double Degree = Math.PI / 180;

    /// <summary>Below this sine two meridians count as one: about six nanometres.</summary>
    private const double SameMeridian = 1e-15;

    public bool IsValid => Math.Abs(Longitude) <= MaxLongitude && Math.Abs(Latitude) <= MaxLatitude;

    /// <summary>The nearest valid position.</summary>
    public GeoPoint Clamped =>
        new(Math.Clamp(Longitude, -MaxLongitude, MaxLongitude), Math.Clamp(Latitude, -MaxLatitude, MaxLatitude));

    /// <summary>Metres along a meridian to the latitude of another point.</summary>
    public double MeridianDistance(GeoPoint to) => EarthRadius * Math.Abs((to.Latitude * Degree) - (Latitude * Degree));

    /// <summary>Metres along a great circle, by the haversine formula.</summary>
    public double Distance(GeoPoint to)
    {
        var across = Math.Sin(((to.Longitude * Degree) - (Longitude * Degree)) / 2);
        if (Math.Abs(across) <= SameMeridian)
        {
            return MeridianDistance(to);
        }

        var (from, until) = (Latitude * Degree, to.Latitude * Degree);
        var along = Math.Sin((until - from) / 2);
        var haversine = (along * along) + (Math.Cos(from) * Math.Cos(until) * across * across);
        return 2 * EarthRadius * Math.Asin(Math.Sqrt(Math.Min(haversine, 1)));
    }
}
