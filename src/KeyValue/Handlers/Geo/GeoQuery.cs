using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Geo;

/// <summary>Which command's syntax a search has.</summary>
internal enum GeoForm
{
    Radius,
    RadiusByMember,
    Search,
}

/// <summary>The arguments of a search, validated in Valkey's order. Methods return false after an error reply.
/// <paramref name="mayStore"/> is true if the command takes a destination. <paramref name="set"/> is null if the key
/// does not exist, in which case no member is looked up.</summary>
internal sealed class GeoQuery(CommandContext context, GeoForm form, bool mayStore, SortedSetValue? set)
{
    private const int MinVertices = 3;

    private Origin _origin;
    private GeoPoint _centre;
    private double? _radius;
    private (double Width, double Height)? _box;
    private GeoPoint[]? _vertices;

    private enum Origin
    {
        None,
        Point,
        Member,
    }

    /// <summary>Metres per unit of the reply.</summary>
    public double Unit { get; private set; } = 1;

    public bool WithDistance { get; private set; }

    public bool WithHash { get; private set; }

    public bool WithPoint { get; private set; }

    /// <summary>1 for the nearest first, -1 for the farthest first, 0 unsorted.</summary>
    public int Order { get; private set; }

    /// <summary>The maximum number of results; 0 for all.</summary>
    public long Count { get; private set; }

    /// <summary>The search ends when it has <see cref="Count"/> results.</summary>
    public bool TakesAny { get; private set; }

    /// <summary>The argument index of the destination key; 0 to reply with the results.</summary>
    public int Destination { get; private set; } = form == GeoForm.Search && mayStore ? 1 : 0;

    public bool StoresDistance { get; private set; }

    /// <summary>Valid after <see cref="TryParse"/>, if the set exists.</summary>
    public GeoShape Shape() => _vertices is not null ? GeoPolygon.Of(_vertices)
        : _box is var (width, height) ? new GeoBox(_centre, width * Unit / 2, height * Unit / 2)
        : new GeoCircle(_centre, _radius!.Value * Unit);

    public bool TryParse()
    {
        var (at, isValid) = form switch
        {
            GeoForm.Radius => (6, TryFromPoint(2) && TryRadius(4)),
            GeoForm.RadiusByMember => (5, set is null || (TryFromMember(2) && TryRadius(3))),
            _ => (mayStore ? 3 : 2, true),
        };
        for (; isValid && at < context.Count; at++)
        {
            isValid = TryFlag(at) || TryOption(ref at);
        }

        Order = Order == 0 && Count > 0 && !TakesAny ? 1 : Order;
        return isValid && IsComplete();
    }

    /// <summary>False if the argument is not an option without operands. Writes no error.</summary>
    private bool TryFlag(int at)
    {
        if (context.Is(at, "ASC"u8) || context.Is(at, "DESC"u8))
        {
            Order = context.Is(at, "ASC"u8) ? 1 : -1;
            return true;
        }

        return (context.Is(at, "WITHDIST"u8) && (WithDistance = true))
            || (context.Is(at, "WITHHASH"u8) && (WithHash = true))
            || (context.Is(at, "WITHCOORD"u8) && (WithPoint = true))
            || (context.Is(at, "ANY"u8) && (TakesAny = true))
            || (context.Is(at, "STOREDIST"u8) && form == GeoForm.Search && mayStore && (StoresDistance = true));
    }

    /// <summary>Reads an option with operands, and moves <paramref name="at"/> to the last of them.</summary>
    private bool TryOption(ref int at)
    {
        var first = at + 1;
        if (Takes(ref at, "COUNT"u8, 1))
        {
            return context.TryInteger(first, out var count) && ((Count = count) > 0 || Fail("COUNT must be > 0"));
        }

        if (form != GeoForm.Search && mayStore && (Takes(ref at, "STORE"u8, 1) || Takes(ref at, "STOREDIST"u8, 1)))
        {
            (Destination, StoresDistance) = (first, context.Is(first - 1, "STOREDIST"u8));
            return true;
        }

        // An option may be repeated, but not combined with its alternative. A polygon has no origin.
        var isOpen = form == GeoForm.Search && _vertices is null;
        var mayBePolygon = form == GeoForm.Search && _origin == Origin.None && _radius is null && _box is null;
        return isOpen && _origin != Origin.Point && Takes(ref at, "FROMMEMBER"u8, 1) ? TryFromMember(first)
            : isOpen && _origin != Origin.Member && Takes(ref at, "FROMLONLAT"u8, 2) ? TryFromPoint(first)
            : isOpen && _box is null && Takes(ref at, "BYRADIUS"u8, 2) ? TryRadius(first)
            : isOpen && _radius is null && Takes(ref at, "BYBOX"u8, 3) ? TryBox(first)
            : mayBePolygon && Takes(ref at, "BYPOLYGON"u8, 2) ? TryPolygon(first, ref at)
            : Fail("syntax error");
    }

    private bool Takes(ref int at, ReadOnlySpan<byte> option, int operands)
    {
        var matches = at + operands < context.Count && context.Is(at, option);
        at += matches ? operands : 0;
        return matches;
    }

    private bool TryFromPoint(int index)
    {
        _origin = Origin.Point;
        return GeoText.TryPoint(context, index, out _centre);
    }

    private bool TryFromMember(int index)
    {
        var point = GeoCommands.PointOf(set, context[index]);
        (_origin, _centre) = (Origin.Member, point ?? default);
        if (set is not null && point is null)
        {
            context.Reply.Error([.. "ERR member "u8, .. context[index], .. " does not exist"u8]);
            return false;
        }

        return true;
    }

    private bool TryRadius(int index) =>
        TryLength(index, "radius", out var radius) && ((_radius = radius) >= 0 || Fail("radius cannot be negative"))
        && TryUnit(index + 1);

    private bool TryBox(int index)
    {
        if (!TryLength(index, "width", out var width) || !TryLength(index + 1, "height", out var height))
        {
            return false;
        }

        _box = (width, height);
        return width >= 0 && height >= 0 ? TryUnit(index + 2) : Fail("height or width cannot be negative");
    }

    private bool TryPolygon(int index, ref int last)
    {
        if (!IntegerText.TryParse(context[index], out var count) || count != (int)count)
        {
            return Fail("invalid number of vertices");
        }

        if (count < MinVertices || index + (2 * count) >= context.Count)
        {
            return Fail($"GEOSEARCH BYPOLYGON must have at least {MinVertices} vertices");
        }

        (_vertices, last) = (new GeoPoint[count], index + (2 * (int)count));
        return Enumerable.Range(0, _vertices.Length).All(i =>
            GeoText.TryPoint(context, index + 1 + (2 * i), out _vertices[i]));
    }

    private bool TryLength(int index, string name, out double length) =>
        DoubleText.TryParse(context[index], out length) || Fail($"need numeric {name}");

    private bool TryUnit(int index)
    {
        var isKnown = GeoText.TryUnit(context, index, out var metres);
        Unit = metres;
        return isKnown;
    }

    private bool IsComplete()
    {
        var needsParts = form == GeoForm.Search && _vertices is null;
        if (Destination > 0 && (WithDistance || WithHash || WithPoint))
        {
            var storing = form == GeoForm.Search ? "GEOSEARCHSTORE" : "STORE option in GEORADIUS";
            return Fail($"{storing} is not compatible with WITHDIST, WITHHASH and WITHCOORD options");
        }

        return needsParts && _origin == Origin.None ? Lacks("FROMMEMBER or FROMLONLAT")
            : needsParts && _radius is null && _box is null ? Lacks("BYRADIUS, BYBOX and BYPOLYGON")
            : !TakesAny || Count > 0 || Fail("the ANY argument requires COUNT argument");

        bool Lacks(string options) =>
            Fail($"exactly one of {options} can be specified for {System.Text.Encoding.ASCII.GetString(context[0])}");
    }

    private bool Fail(string error)
    {
        context.Reply.Error($"ERR {error}");
        return false;
    }
}
