using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Store;
using Trefoil.KeyValue.Engine.Values;

namespace Trefoil.KeyValue.Handlers.Geo;

/// <summary>GEOADD, GEOPOS, GEODIST and GEOHASH: sorted sets whose scores are geohashes.</summary>
internal static class GeoCommands
{
    public static IEnumerable<CommandBinding> Bindings =>
    [
        new("geoadd", Add),
        new("geopos", Position),
        new("geodist", Distance),
        new("geohash", Hash),
        new("georadius", context => GeoSearch.Run(context, GeoForm.Radius, mayStore: true)),
        new("georadius_ro", context => GeoSearch.Run(context, GeoForm.Radius, mayStore: false)),
        new("georadiusbymember", context => GeoSearch.Run(context, GeoForm.RadiusByMember, mayStore: true)),
        new("georadiusbymember_ro", context => GeoSearch.Run(context, GeoForm.RadiusByMember, mayStore: false)),
        new("geosearch", context => GeoSearch.Run(context, GeoForm.Search, mayStore: false)),
        new("geosearchstore", context => GeoSearch.Run(context, GeoForm.Search, mayStore: true)),
    ];

    /// <summary>Null if there is no such set or member.</summary>
    public static GeoPoint? PointOf(SortedSetValue? set, ReadOnlySpan<byte> member) =>
        set is { } members && members.TryGet(member, out var score) ? GeoCell.PointOf(score) : null;

    private static void Add(CommandContext context)
    {
        var first = AddOptions(context, out var onlyNew, out var onlyOld, out var countsMoved);
        if (first == context.Count || (context.Count - first) % 3 != 0 || (onlyNew && onlyOld))
        {
            context.SyntaxError();
            return;
        }

        var scores = new double[(context.Count - first) / 3];
        for (var i = 0; i < scores.Length; i++)
        {
            if (!GeoText.TryPoint(context, first + (3 * i), out var point))
            {
                return;
            }

            scores[i] = GeoCell.Of(point).Hash;
        }

        if (!context.TryFind<SortedSetValue>(1, out var set))
        {
            return;
        }

        var (added, changed) = (0, 0);
        for (var i = 0; i < scores.Length; i++)
        {
            var member = context[first + (3 * i) + 2];
            if (set is { } members && members.TryGet(member, out var score) ? !onlyNew && score != scores[i] : !onlyOld)
            {
                added += context.Table().SetScore(context[1], ref set, member, scores[i]) ? 1 : 0;
                changed++;
            }
        }

        if (changed > 0)
        {
            context.Notify(KeyEvents.SortedSet, "zadd"u8, context[1]);
        }

        context.Reply.Integer(countsMoved ? changed : added);
    }

    /// <summary>Returns the position of the first argument that is not an option.</summary>
    private static int AddOptions(CommandContext context, out bool onlyNew, out bool onlyOld, out bool countsMoved)
    {
        (onlyNew, onlyOld, countsMoved) = (false, false, false);
        var at = 2;
        for (; at < context.Count && (context.Is(at, "NX"u8) || context.Is(at, "XX"u8) || context.Is(at, "CH"u8)); at++)
        {
            onlyNew |= context.Is(at, "NX"u8);
            onlyOld |= context.Is(at, "XX"u8);
            countsMoved |= context.Is(at, "CH"u8);
        }

        return at;
    }

    private static void Position(CommandContext context)
    {
        if (!context.TryRead<SortedSetValue>(1, out var set))
        {
            return;
        }

        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            if (PointOf(set, context[i]) is { } point)
            {
                context.Reply.Point(point);
            }
            else
            {
                context.Reply.NullArray();
            }
        }
    }

    private static void Distance(CommandContext context)
    {
        var unit = 1.0;
        if (context.Count > 5)
        {
            context.SyntaxError();
        }
        else if ((context.Count == 4 || GeoText.TryUnit(context, 4, out unit))
            && context.TryRead<SortedSetValue>(1, out var set))
        {
            if (PointOf(set, context[2]) is { } from && PointOf(set, context[3]) is { } to)
            {
                context.Reply.Distance(from.Distance(to) / unit);
            }
            else
            {
                context.Reply.Null();
            }
        }
    }

    /// <summary>A standard geohash, whose map reaches the poles: ten characters of five bits, and a zero.</summary>
    private static void Hash(CommandContext context)
    {
        if (!context.TryRead<SortedSetValue>(1, out var set))
        {
            return;
        }

        Span<byte> text = stackalloc byte[11];
        text[^1] = (byte)'0';
        context.Reply.Array(context.Count - 2);
        for (var i = 2; i < context.Count; i++)
        {
            if (PointOf(set, context[i]) is not { } point)
            {
                context.Reply.Null();
                continue;
            }

            var hash = GeoCell.Of(point, maxLatitude: 90).Hash;
            for (var at = 0; at < text.Length - 1; at++)
            {
                text[at] =
                    "0123456789bcdefghjkmnpqrstuvwxyz"u8[(int)(hash >> ((2 * GeoCell.Finest) - (5 * (at + 1)))) & 31];
            }

            context.Reply.Bulk(text);
        }
    }
}
