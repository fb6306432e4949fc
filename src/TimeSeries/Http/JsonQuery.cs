using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Http;

/// <summary>A question as a JSON object, for programs that would rather not put a text together. It means the InfluxQL that it is translated to.</summary>
/// <remarks>The properties have setters because the generated reader discards the defaults of init-only ones.</remarks>
internal sealed record JsonQuery
{
    public string? Measurement { get; set; }

    public Range? TimeRange { get; set; }

    /// <summary>Tags that a series has.</summary>
    public Dictionary<string, string> Tags { get; set; } = [];

    /// <summary>A condition in InfluxQL: <c>value &gt; 5 AND host =~ /^a/</c>.</summary>
    public string? Filter { get; set; }

    /// <summary>Empty for all.</summary>
    public IReadOnlyList<string> Fields { get; set; } = [];

    public Aggregation? Aggregate { get; set; }

    public IReadOnlyList<string> GroupBy { get; set; } = [];

    /// <summary>Nanoseconds, or a duration as InfluxQL writes it.</summary>
    public JsonElement? GroupByTime { get; set; }

    public long? Limit { get; set; }

    public long? Offset { get; set; }

    /// <summary>A misspelt member would change the question in silence.</summary>
    [JsonExtensionData]
    public Dictionary<string, JsonElement>? Unknown { get; set; }

    /// <summary>Nanoseconds since 1970; the start is in it, the end is not.</summary>
    internal sealed record Range(long? Start = null, long? End = null);

    internal sealed record Aggregation
    {
        public string Field { get; set; } = "";

        /// <summary>A function of InfluxQL that takes one field: mean, max, count.</summary>
        public string Function { get; set; } = "";
    }

    /// <summary>Takes a whole number in any spelling, such as 5.0 or 1.7e18.</summary>
    internal sealed class WholeNumbers : JsonConverter<long>
    {
        public static bool TryRead(ReadOnlySpan<byte> number, out long value) =>
            long.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out value);

        public override long Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            reader.TokenType == JsonTokenType.Number && TryRead(reader.ValueSpan, out var value) ? value : throw new JsonException();

        public override void Write(Utf8JsonWriter writer, long value, JsonSerializerOptions options) => writer.WriteNumberValue(value);
    }

    /// <summary>Gives the InfluxQL; or what is wrong with the JSON.</summary>
    public static string? TryTranslate(ReadOnlyMemory<byte> json, out string text)
    {
        text = "";
        try
        {
            var query = JsonSerializer.Deserialize(json.Span, JsonQueryContext.Default.JsonQuery);
            return query is null ? "the body is null" : query.TryWrite(out text);
        }
        catch (JsonException error)
        {
            return error.Path is { Length: > 1 } path ? $"{path} has the wrong type" : "the body is not a JSON object";
        }
        catch (InvalidOperationException)
        {
            return "group_by_time has an escape for half of a surrogate pair";
        }
    }

    private string? TryWrite(out string text)
    {
        text = "";
        if (Unknown?.Keys.FirstOrDefault() is { } unknown)
        {
            return $"there is no member '{unknown}'";
        }

        if (string.IsNullOrEmpty(Measurement))
        {
            return "measurement is missing";
        }

        if (Fields.Concat(GroupBy).Concat(Tags.Values).Any(name => name is null))
        {
            return "fields, group_by and tags hold strings, not null";
        }

        if (Aggregate is { } given && (given.Field.Length == 0 || given.Function.Length == 0 || !given.Function.All(char.IsAsciiLetter)))
        {
            return "aggregate has a field, and a function such as mean";
        }

        var unit = GroupByTime switch
        {
            null => "",
            { ValueKind: JsonValueKind.Number } number when WholeNumbers.TryRead(JsonMarshal.GetRawUtf8Value(number), out var ns) =>
                string.Create(CultureInfo.InvariantCulture, $"{ns}ns"),
            { ValueKind: JsonValueKind.String } written when written.GetString()!.All(char.IsAsciiLetterOrDigit) => written.GetString()!,
            _ => null,
        };
        if (unit is null)
        {
            return "group_by_time is a number of nanoseconds, or a duration such as \"1m\"";
        }

        var query = new StringBuilder("SELECT ");
        query.Append(Aggregate is not null ? $"{Aggregate.Function}({Quoting.Name(Aggregate.Field)})"
            : Fields.Count == 0 ? "*" : string.Join(", ", Fields.Select(Quoting.Name)));
        query.Append(" FROM ").Append(Quoting.Name(Measurement));
        Append(query, " WHERE ", " AND ", Conditions());
        Append(query, " GROUP BY ", ", ", [.. unit.Length == 0 ? [] : new[] { $"time({unit})" }, .. GroupBy.Select(Quoting.Name)]);
        query.Append(CultureInfo.InvariantCulture, $"{(Limit is null ? "" : $" LIMIT {Limit}")}{(Offset is null ? "" : $" OFFSET {Offset}")}");
        text = query.ToString();
        return null;
    }

    private List<string> Conditions()
    {
        var conditions = Tags.Select(tag => $"{Quoting.Name(tag.Key)} = {Quoting.Text(tag.Value)}").ToList();
        if (TimeRange?.Start is { } start)
        {
            conditions.Add(string.Create(CultureInfo.InvariantCulture, $"time >= {start}"));
        }

        if (TimeRange?.End is { } end)
        {
            conditions.Add(string.Create(CultureInfo.InvariantCulture, $"time < {end}"));
        }

        if (!string.IsNullOrWhiteSpace(Filter))
        {
            conditions.Add($"({Filter})");
        }

        return conditions;
    }

    private static void Append(StringBuilder query, string before, string between, List<string> parts) =>
        query.Append(parts.Count == 0 ? "" : before).AppendJoin(between, parts);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower, RespectNullableAnnotations = true,
    Converters = [typeof(JsonQuery.WholeNumbers)], GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(JsonQuery))]
internal sealed partial class JsonQueryContext : JsonSerializerContext;
