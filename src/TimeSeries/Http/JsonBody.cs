using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Trefoil.TimeSeries.Http;

/// <summary>A small JSON object with known members, in which null counts as absent.</summary>
/// <remarks>Anything else throws <see cref="BadHttpRequestException"/>, which the pipeline answers.</remarks>
internal sealed class JsonBody
{
    private const int MaxBytes = 64 << 10;
    private const long NsPerSecond = 1_000_000_000;
    private const long MaxSeconds = long.MaxValue / NsPerSecond;

    private readonly JsonElement _object;

    private JsonBody(JsonElement value, string what, string[] members)
    {
        var expected = $"{what} is a JSON object with {string.Join(", ", members)}";
        _object = value.ValueKind == JsonValueKind.Object ? value : throw new BadHttpRequestException(expected);
        foreach (var member in value.EnumerateObject())
        {
            var name = Decoded(() => member.Name, what);
            if (!members.Contains(name))
            {
                throw new BadHttpRequestException($"unknown member \"{name}\": {expected}");
            }
        }
    }

    public static async Task<JsonBody> ReadAsync(HttpRequest request, params string[] members)
    {
        request.HttpContext.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = MaxBytes;
        try
        {
            using var document = await JsonDocument.ParseAsync(
                request.Body, new() { AllowDuplicateProperties = false }, request.HttpContext.RequestAborted);
            return new(document.RootElement.Clone(), "the body", members);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            throw new BadHttpRequestException($"the body is not valid JSON: {error.Message}");
        }
    }

    /// <summary>Empty if it is absent.</summary>
    public string Text(string name) => Find(name) switch
    {
        null => "",
        { ValueKind: JsonValueKind.String } value => Decoded(() => value.GetString()!, name),
        _ => throw new BadHttpRequestException($"invalid {name}: it is a string"),
    };

    /// <summary>A number of seconds, as nanoseconds.</summary>
    public long? DurationNs(string name) => Find(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Number } value
            when value.TryGetInt64(out var seconds) && seconds is >= 0 and <= MaxSeconds => seconds * NsPerSecond,
        _ => throw new BadHttpRequestException($"invalid {name}: it is a whole number from 0 to {MaxSeconds}"),
    };

    public List<JsonBody>? Objects(string name, params string[] members) => Find(name) switch
    {
        null => null,
        { ValueKind: JsonValueKind.Array } value =>
            [.. value.EnumerateArray().Select(item => new JsonBody(item, $"each of {name}", members))],
        _ => throw new BadHttpRequestException($"invalid {name}: it is an array"),
    };

    private static string Decoded(Func<string> read, string what)
    {
        try
        {
            return read();
        }
        catch (InvalidOperationException)
        {
            throw new BadHttpRequestException($"{what} is not valid Unicode");
        }
    }

    private JsonElement? Find(string name) =>
        _object.TryGetProperty(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;
}
