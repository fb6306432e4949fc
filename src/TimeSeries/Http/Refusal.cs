using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace Trefoil.TimeSeries.Http;

/// <summary>An answer that is no success. Agents drop a batch for a 4xx and send it again for a 5xx: overload is never the former.</summary>
/// <param name="Status">Of HTTP.</param>
/// <param name="Error">What <c>error</c> says.</param>
internal sealed record Refusal(int Status, string Error)
{
    /// <summary>Writes further members of the JSON answer, for clients that expect another form.</summary>
    public Action<Utf8JsonWriter>? Details { get; init; }

    /// <summary>What InfluxDB 2 calls the status.</summary>
    public string Version2Code => Status switch
    {
        StatusCodes.Status401Unauthorized => "unauthorized",
        StatusCodes.Status403Forbidden => "forbidden",
        StatusCodes.Status404NotFound => "not found",
        StatusCodes.Status405MethodNotAllowed => "method not allowed",
        StatusCodes.Status413PayloadTooLarge => "request too large",
        StatusCodes.Status415UnsupportedMediaType => "unsupported media type",
        StatusCodes.Status503ServiceUnavailable => "unavailable",
        >= StatusCodes.Status500InternalServerError => "internal error",
        _ => "invalid",
    };

    public static Refusal NoDatabase(string name) =>
        new(StatusCodes.Status404NotFound, $"database not found: \"{name}\"");

    public static Refusal NoPolicy(string name) =>
        new(StatusCodes.Status404NotFound, $"retention policy not found: {name}");
}
