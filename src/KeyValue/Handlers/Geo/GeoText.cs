using System.Globalization;
using Trefoil.KeyValue.Commands;
using Trefoil.KeyValue.Engine.Encodings;
using Trefoil.Wire.Resp;

namespace Trefoil.KeyValue.Handlers.Geo;

/// <summary>Geo positions, units and distances as text. Parsers return false after an error reply.</summary>
internal static class GeoText
{
    public static bool TryPoint(CommandContext context, int index, out GeoPoint point)
    {
        point = default;
        if (!DoubleText.TryParse(context[index], out var longitude)
            || !DoubleText.TryParse(context[index + 1], out var latitude))
        {
            context.Reply.Error(DataErrors.NotFloat);
            return false;
        }

        point = new GeoPoint(longitude, latitude);
        if (!point.IsValid)
        {
            context.Reply.Error($"ERR invalid longitude,latitude pair {Show(longitude)},{Show(latitude)}");
        }

        return point.IsValid;

        static string Show(double value) =>
            double.IsFinite(value) ? value.ToString("F6", CultureInfo.InvariantCulture) : value > 0 ? "inf" : "-inf";
    }

    /// <summary>Reads a unit as its length in metres.</summary>
    public static bool TryUnit(CommandContext context, int index, out double metres)
    {
        metres = context.Is(index, "M"u8) ? 1
            : context.Is(index, "KM"u8) ? 1000
            : context.Is(index, "FT"u8) ? 0.3048
            : context.Is(index, "MI"u8) ? 1609.34
            : 0;
        if (metres == 0)
        {
            context.Reply.Error("ERR unsupported unit provided. please use M, KM, FT, MI"u8);
        }

        return metres > 0;
    }

    /// <summary>A string with four decimals, in both protocols.</summary>
    public static void Distance(this RespWriter reply, double distance)
    {
        Span<byte> text = stackalloc byte[32];
        var (whole, fraction) = Math.DivRem((long)Math.Round(distance * 10_000), 10_000);
        System.Text.Unicode.Utf8.TryWrite(text, CultureInfo.InvariantCulture, $"{whole}.{fraction:D4}", out var length);
        reply.Bulk(text[..length]);
    }

    public static void Point(this RespWriter reply, GeoPoint point)
    {
        reply.Array(2);
        Coordinate(reply, point.Longitude);
        Coordinate(reply, point.Latitude);
    }

    /// <summary>Up to 17 decimals, not the shortest form that scores have.</summary>
    private static void Coordinate(RespWriter reply, double degrees)
    {
        Span<byte> text = stackalloc byte[32];
        degrees.TryFormat(text, out var length, "F17", CultureInfo.InvariantCulture);
        var digits = text[..length].TrimEnd((byte)'0').TrimEnd((byte)'.');
        if (reply.Protocol == 3)
        {
            reply.Raw([(byte)',', .. digits, .. "\r\n"u8]);
        }
        else
        {
            reply.Bulk(digits);
        }
    }
}
