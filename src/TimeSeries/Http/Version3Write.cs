using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>The parameters and errors of InfluxDB 3's route for line protocol.</summary>
internal static class Version3Write
{
    public const string Path = "/api/v3/write_lp";

    /// <summary><c>no_sync</c> permits an answer before the sync. Every write is synced all the same.</summary>
    private static readonly string[] Switches = ["accept_partial", "no_sync"];

    public static Refusal? TargetOf(IQueryCollection parameters, out WriteTarget target)
    {
        var precision = parameters["precision"].ToString();
        var unit = UnitOf(precision);
        var named = WriteTarget.OfBucket(parameters["db"].ToString(), unit ?? TimePrecision.Nanoseconds);
        target = (named ?? new WriteTarget("", "", TimePrecision.Nanoseconds)) with
        {
            GuessesPrecision = precision is "" or "auto",
            IsAllOrNothing = parameters["accept_partial"] == "false",
        };
        if (named is null)
        {
            return Bad("db is required: database, or database/policy");
        }

        if (unit is null && !target.GuessesPrecision)
        {
            return Bad(
                $"invalid precision \"{precision}\": it is auto, second, millisecond, microsecond or nanosecond");
        }

        return Array.Find(Switches, name => parameters[name] is not ([] or ["true" or "false"])) is { } wrong
            ? Bad($"invalid {wrong} \"{parameters[wrong]}\": it is true or false")
            : KnownParameters.Check(parameters, ["db", "precision", "first_line", .. Switches]);
    }

    /// <summary>Clients tell this error from the next one by its text.</summary>
    public static Refusal NothingStored(RefusedLine line) => Bad("parsing failed for write_lp endpoint") with
    {
        Details = json =>
        {
            json.WritePropertyName("data");
            Write(json, line);
        },
    };

    public static Refusal PartlyStored(List<RefusedLine> lines, int dropped) =>
        Bad("partial write of line protocol occurred") with
        {
            Details = json =>
            {
                json.WriteStartArray("data");
                lines.ForEach(line => Write(json, line));
                json.WriteEndArray();
                json.WriteNumber("dropped", dropped);
            },
        };

    private static void Write(Utf8JsonWriter json, RefusedLine line)
    {
        json.WriteStartObject();
        json.WriteString("original_line", line.Text);
        json.WriteNumber("line_number", line.Number);
        json.WriteString("error_message", line.Error);
        json.WriteEndObject();
    }

    private static TimePrecision? UnitOf(string name) => name switch
    {
        "second" => TimePrecision.Seconds,
        "millisecond" => TimePrecision.Milliseconds,
        "microsecond" => TimePrecision.Microseconds,
        "nanosecond" => TimePrecision.Nanoseconds,
        _ => TimePrecisions.Find(name),
    };

    private static Refusal Bad(string error) => new(StatusCodes.Status400BadRequest, error);
}
