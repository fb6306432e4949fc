using System.Globalization;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Serves one request for InfluxDB 2's buckets, whose ids and names are <c>database/policy</c>.</summary>
internal sealed class BucketRoute(Buckets buckets, HttpContext context)
{
    public const string Path = "/api/v2/buckets";
    public const string Prefix = Path + "/";
    public const string OnePath = Prefix + "{id}";

    private static readonly string[] Filters = ["name", "id"];

    private IQueryCollection Parameters => context.Request.Query;

    public static bool Changes(string pattern, string method) =>
        pattern is Path or OnePath && method is "POST" or "PATCH" or "DELETE";

    public async Task<Refusal?> AnswerAsync() => (context.Request.Path.Value, context.Request.Method) switch
    {
        (Path, "GET") =>
            KnownParameters.Check(Parameters, [.. Filters, "after", "offset", "limit", .. ReadConsistency.Parameters])
            ?? await buckets.ConfirmAsync() ?? await ListAsync(),
        (Path, _) => KnownParameters.Check(Parameters) ?? await CreateAsync(),
        (_, "GET") => KnownParameters.Check(Parameters, ReadConsistency.Parameters)
            ?? await buckets.ConfirmAsync() ?? await OneAsync(Named(IdInPath())),
        _ => KnownParameters.Check(Parameters) ?? await OneAsync(Named(IdInPath())),
    };

    private static WriteTarget Named(string name) => WriteTarget.OfBucket(name, TimePrecision.Nanoseconds)
        ?? throw new BadHttpRequestException($"invalid bucket name \"{name}\": it is database/policy, or database");

    /// <summary>The decoded path does not tell an escaped slash from an escaped "%2F".</summary>
    private string IdInPath()
    {
        var path = Uri.UnescapeDataString(
            context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget.Split('?')[0]);
        return path.Split(Prefix, 2) is [_, var id] ? id : "";
    }

    private async Task<Refusal?> ListAsync()
    {
        var wanted = new List<Policy?>();
        foreach (var filter in Filters.Where(filter => Parameters[filter].ToString().Length > 0))
        {
            var bucket = Named(Parameters[filter].ToString());
            if (buckets.CheckRead(bucket) is { } forbidden)
            {
                return forbidden;
            }

            wanted.Add(await buckets.FindAsync(bucket));
        }

        var after = Parameters["after"].ToString();
        var rest = buckets.Readable()
            .Where(policy => wanted.TrueForAll(one => one == policy))
            .Where(policy => string.CompareOrdinal(Buckets.IdOf(policy), after) > 0)
            .Skip(Count("offset"))
            .ToList();
        var page = Count("limit") is > 0 and var limit && limit < rest.Count ? rest[..limit] : rest;
        var next = page.Count == rest.Count ? null
            : $"{Path}?after={Uri.EscapeDataString(Buckets.IdOf(page[^1]))}&limit={page.Count}";
        await TimeSeriesApi.AnswerAsync(context, json =>
        {
            BucketJson.WriteLinks(json, Path, next);
            BucketJson.Write(json, page);
        });
        return null;
    }

    private int Count(string name)
    {
        if (!Parameters.TryGetValue(name, out var text))
        {
            return 0;
        }

        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var count)
            ? count
            : throw new BadHttpRequestException($"invalid {name} \"{text}\": it is a whole number from 0");
    }

    private async Task<Refusal?> CreateAsync()
    {
        var asked = await BucketJson.ReadAsync(context.Request);
        var bucket = Named(asked.Name);
        if (bucket.RetentionPolicy.Length == 0)
        {
            bucket = bucket with { RetentionPolicy = asked.Policy };
        }
        else if (!asked.AllowsPolicy(bucket.RetentionPolicy))
        {
            return new(StatusCodes.Status400BadRequest, "name and rp have different policies: leave out rp");
        }

        return await buckets.CreateAsync(bucket, asked.DurationNs ?? 0, asked.ShardGroupNs)
            ?? await ShowAsync(bucket, StatusCodes.Status201Created);
    }

    private async Task<Refusal?> OneAsync(WriteTarget bucket)
    {
        if (bucket.RetentionPolicy.Length == 0)
        {
            return new(StatusCodes.Status400BadRequest, $"invalid id \"{bucket.Database}\": it is database/policy");
        }

        if (HttpMethods.IsGet(context.Request.Method))
        {
            return buckets.CheckRead(bucket) ?? await ShowAsync(bucket, StatusCodes.Status200OK);
        }

        if (await buckets.FindAsync(bucket) is not { } policy)
        {
            return buckets.NotFound(bucket);
        }

        if (HttpMethods.IsPatch(context.Request.Method))
        {
            return await AlterAsync(bucket, policy) ?? await ShowAsync(bucket, StatusCodes.Status200OK);
        }

        var refusal = await buckets.RunAsync(bucket, new Statement.DropPolicy(bucket.Database, policy.Settings.Name));
        context.Response.StatusCode = refusal?.Status ?? StatusCodes.Status204NoContent;
        return refusal;
    }

    private async Task<Refusal?> AlterAsync(WriteTarget bucket, Policy policy)
    {
        var asked = await BucketJson.ReadAsync(context.Request);
        var keepsName = asked.Name.Length == 0 || await buckets.FindAsync(Named(asked.Name)) == policy;
        if (!keepsName || !asked.AllowsPolicy(policy.Settings.Name))
        {
            return new(
                StatusCodes.Status400BadRequest,
                "a bucket cannot be renamed: create another, and copy the points with SELECT INTO");
        }

        // A shard duration of 0 means the default for the new duration.
        var outgrowsDuration = asked.DurationNs > 0 && policy.Settings.ShardGroupDurationNs > asked.DurationNs;
        var shardGroupNs = asked.ShardGroupNs ?? (outgrowsDuration ? 0 : null);
        var settings = new PolicySettings(policy.Settings.Name, asked.DurationNs, Replicas: null, shardGroupNs);
        return await buckets.RunAsync(
            bucket, new Statement.WritePolicy(bucket.Database, settings, IsNew: false, MakeDefault: false));
    }

    private async Task<Refusal?> ShowAsync(WriteTarget bucket, int status)
    {
        if (await buckets.FindAsync(bucket) is not { } policy)
        {
            return buckets.NotFound(bucket);
        }

        context.Response.StatusCode = status;
        await TimeSeriesApi.AnswerAsync(context, json => BucketJson.Write(json, policy));
        return null;
    }
}
