using Microsoft.AspNetCore.Http;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Patterns;

namespace Trefoil.TimeSeries.Http;

/// <summary>InfluxDB 2's deletion, as a DELETE in the bucket's retention policy.</summary>
internal static class DeleteRoute
{
    public const string Path = "/api/v2/delete";

    public static async Task<Refusal?> DeleteAsync(Buckets buckets, HttpRequest request, WriteTarget bucket)
    {
        if (KnownParameters.Check(request.Query, "bucket") is { } unknown)
        {
            return unknown;
        }

        var body = await JsonBody.ReadAsync(request, "start", "stop", "predicate");
        var (start, stop) = (TimeOf(body, "start"), TimeOf(body, "stop"));
        if (start >= stop)
        {
            return new(StatusCodes.Status400BadRequest, "stop must be after start: points at stop are not deleted");
        }

        var (measurement, tags) = DeletePredicate.Parse(body.Text("predicate"));
        if (await buckets.FindAsync(bucket) is not { } policy)
        {
            return buckets.NotFound(bucket);
        }

        var condition = new Chain(Time(Operator.GreaterOrEqual, start));
        condition.Add(Operator.And, Time(Operator.Less, stop));
        tags.ForEach(tag => condition.Add(Operator.And, tag));
        var source = measurement is null
            ? new Source.Measurement("", policy.Settings.Name, "", AnyName())
            : new Source.Measurement("", policy.Settings.Name, measurement);
        return await buckets.RunAsync(bucket, new Statement.Delete(WholeSeries: false, [source], condition.Result));
    }

    private static long TimeOf(JsonBody body, string name) => TimeText.Parse(body.Text(name), zone: null)
        ?? throw new BadHttpRequestException($"invalid {name} \"{body.Text(name)}\": it is a time of the years 1678 "
            + "to 2261 in RFC 3339, such as 2024-01-31T00:00:00Z");

    private static Expression.Binary Time(Operator op, long ns) =>
        new(op, new Expression.Reference("time"), new Expression.Integer(ns));

    private static Expression.Pattern AnyName() =>
        Expression.Pattern.Compile("^", new PatternCompiler(), allowsDotNet: false, out _)!;
}
