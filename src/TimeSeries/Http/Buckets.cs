using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.Security;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Http;

/// <summary>Retention policies as one request of InfluxDB 2 or 3 sees them. Every change is a statement.</summary>
internal sealed class Buckets(
    TimeSeriesService service, QueryRoute queries, HttpContext context, RequestIdentity identity)
{
    public static string IdOf(Policy policy) => $"{policy.Database.Name}/{policy.Settings.Name}";

    /// <summary>Those that the user may read, by id.</summary>
    public List<Policy> Readable()
    {
        using var reader = service.Store.Read();
        return
        [
            .. reader.Databases.Where(database => identity.User.MayOnDatabase(Rights.Read, database.Name))
                .SelectMany(database => database.Policies).OrderBy(IdOf, StringComparer.Ordinal),
        ];
    }

    public Refusal? CheckRead(WriteTarget bucket) =>
        StatementRights.Check(identity, [new Statement.ShowPolicies(bucket.Database)], bucket.Database);

    /// <summary>Brings the schema up to date for a GET. If that fails, it refuses the read or marks the answer.</summary>
    public async Task<Refusal?> ConfirmAsync()
    {
        if (ReadConsistency.Read(new(context.Request.Query, null), out var rule) is { } invalid)
        {
            return invalid;
        }

        var (warning, refusal) = await service.Queries.ConfirmSchemaAsync(rule);
        context.Response.Headers[IncompleteAnswer.Header] = warning;
        return refusal is null ? null : new(StatusCodes.Status503ServiceUnavailable, refusal.Message);
    }

    /// <summary>Asks the other nodes before it gives null.</summary>
    public async Task<Policy?> FindAsync(WriteTarget bucket) =>
        await service.Queries.Lookup.AwaitAsync(bucket.Database, bucket.RetentionPolicy)
            ? service.Store.Find(bucket.Database, bucket.RetentionPolicy, out _)
            : throw new BadHttpRequestException(SchemaLookup.Unconfirmed, StatusCodes.Status503ServiceUnavailable);

    public Refusal NotFound(WriteTarget bucket) => bucket switch
    {
        _ when LacksDatabase(bucket) => Refusal.NoDatabase(bucket.Database),
        { RetentionPolicy: "" } =>
            new(StatusCodes.Status404NotFound, $"default retention policy not set for: {bucket.Database}"),
        _ => Refusal.NoPolicy(bucket.RetentionPolicy),
    };

    /// <summary>Creates the policy, and its database if need be. Without a name it is the default policy.</summary>
    public async Task<Refusal?> CreateAsync(WriteTarget bucket, long durationNs, long? shardGroupNs)
    {
        var known = await FindAsync(bucket);
        var isDefault = bucket.RetentionPolicy.Length == 0;
        var name = isDefault ? known?.Settings.Name ?? RetentionPolicy.DefaultName : bucket.RetentionPolicy;
        var settings = new PolicySettings(name, durationNs, Replicas: null, shardGroupNs);
        return await RunAsync(bucket, LacksDatabase(bucket)
            ? new Statement.CreateDatabase(bucket.Database, settings)
            : new Statement.WritePolicy(bucket.Database, settings, IsNew: true, isDefault));
    }

    /// <summary>InfluxDB 3 creates a database at its first write. Here that takes an admin, as CREATE does.</summary>
    public async Task<Refusal?> ProvideDatabaseAsync(WriteTarget bucket)
    {
        var isMissing = await FindAsync(bucket) is null && LacksDatabase(bucket);
        return isMissing && identity.User.IsAdmin ? await CreateAsync(bucket, durationNs: 0, shardGroupNs: null) : null;
    }

    public Task<Refusal?> RunAsync(WriteTarget bucket, Statement statement) =>
        queries.ChangeAsync(context, identity, statement, bucket.Database);

    private bool LacksDatabase(WriteTarget bucket) =>
        service.Store.Find(bucket.Database, "", out var missing) is null && missing is WriteResult.NoDatabase;
}
