using Trefoil.Node.Context;
using Trefoil.Primitives;
using Trefoil.TimeSeries.Blocks;
using Trefoil.TimeSeries.Downsampling;
using Trefoil.TimeSeries.Export;
using Trefoil.TimeSeries.Http;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;
using Trefoil.TimeSeries.Service;
using Trefoil.TimeSeries.Store;

namespace Trefoil.Node.Backup;

/// <summary>Restores databases and points through the same paths as client statements and writes.</summary>
internal sealed class PointRestore(TimeSeriesApi api, TimeSeriesService service, TimeProvider time)
{
    /// <summary>How long a write waits for owners beyond the quorum, so that a restore does not outrun them.</summary>
    public static readonly TimeSpan Straggling = TimeSpan.FromSeconds(1);

    /// <summary>Reads the database and policy names as strings, then a <see cref="PointBatch"/>.</summary>
    public static Points ReadWrite(ref ByteReader reader)
    {
        var (database, policy, batch) =
            (reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName), new PointBatch());
        if (!batch.TryLoad(reader.Raw(reader.Remaining)) || batch.Count == 0)
        {
            reader.Fail();
        }

        return new(database, policy, batch, Groups: []);
    }

    /// <summary>The same with <see cref="DenseGroups"/> instead of points.</summary>
    public static Points ReadGroups(ref ByteReader reader)
    {
        var (database, policy) = (reader.Text(CatalogRecord.MaxName), reader.Text(CatalogRecord.MaxName));
        var groups = reader.Raw(reader.Remaining).ToArray();
        var last = DenseGroups.LastPoints(groups) ?? new();
        if (last.Count == 0)
        {
            reader.Fail();
        }

        return new(database, policy, last, groups);
    }

    public async Task<ReadOnlyMemory<byte>> CreateAsync(DatabaseSettings database)
    {
        if (database.Name.Length == 0
            || (database.Default.Length > 0 && database.Policies.All(policy => policy.Name != database.Default))
            || database.Policies.Any(policy => ChangePlanner.Check(policy) is not null || policy.Replicas < 0
                || policy.ShardGroupDurationNs < 0))
        {
            throw BackupRefusal.Malformed("the database has no name, an invalid retention policy or an unknown default");
        }

        var exists = service.Store.Find(database.Name, "", out var missing) is not null || missing is WriteResult.NoPolicy;
        foreach (var change in database.Changes(exists))
        {
            await ChangeAsync(change);
        }

        return BackupMessage.Write();
    }

    /// <summary>Restores field types.</summary>
    public async Task<ReadOnlyMemory<byte>> KeepFieldsAsync(List<SchemaRecord> fields)
    {
        if (!fields.TrueForAll(field => field is SchemaRecord.KeepField { Measurement.Length: > 0, Field.Length: > 0 }))
        {
            throw BackupRefusal.Malformed("a record is not a field");
        }

        foreach (var policy in fields.Cast<SchemaRecord.KeepField>().GroupBy(field => (field.Database, field.Policy)))
        {
            await service.Queries.Lookup.AwaitAsync(policy.Key.Database, policy.Key.Policy);
            if (service.Store.Find(policy.Key.Database, policy.Key.Policy, out _) is null)
            {
                throw UnknownPolicy();
            }

            NewField[] types = [.. policy.Select(field => new NewField(field.Measurement, field.Field, field.Type))];
            await ChangeAsync(new StoreChange.KeepFields(policy.Key.Database, policy.Key.Policy, types));
        }

        return BackupMessage.Write();
    }

    /// <summary>Continuous queries resume from their progress in the backup.</summary>
    public async Task<ReadOnlyMemory<byte>> CreateQueriesAsync(List<SchemaRecord> queries)
    {
        foreach (var record in queries)
        {
            if (record is not SchemaRecord.KeepQuery query)
            {
                throw BackupRefusal.Malformed("a record is not a continuous query");
            }

            if (StoredQuery.Parse(query.Text).Problem is { } reason)
            {
                throw BackupRefusal.Malformed($"continuous query {query.Name} on {query.Database}: {reason}");
            }

            await ChangeAsync(new StoreChange.CreateQuery(query.Database, query.Name, query.Text, query.DoneNs));
        }

        return BackupMessage.Write();
    }

    /// <summary>Without a <paramref name="version"/>, the points get a new one.</summary>
    public async Task<ReadOnlyMemory<byte>> WriteAsync(Points points, ulong? version = null)
    {
        var (database, policy, batch, groups) = points;
        await service.Queries.Lookup.AwaitAsync(database, policy);
        if (groups.Length > 0 && !service.Store.TakesGroupWrites)
        {
            (batch, groups) = (DenseGroups.Points(groups), []);
        }

        batch.IsRestored = true;
        var write = api.Coordinator.Restore(database, policy, batch, groups, version, WriteRoute.Deadline);
        var result = await write.Done;
        await write.Released.WaitAsync(Straggling, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        RequireStored(result);
        return BackupMessage.Write();
    }

    /// <summary>Refuses the call unless every point that has not expired was stored.</summary>
    public static void RequireStored(WriteResult result)
    {
        var refusal = result switch
        {
            WriteResult.Stored { Refused: > 0, Refusals: [] } =>
                BackupRefusal.Malformed("field type conflict: stop the target's clients, and restore again"),
            WriteResult.Stored stored =>
                stored.Refusals.FirstOrDefault(refusal => refusal.Kind != RefusalKind.TooOld).Error is { } error
                    ? BackupRefusal.Malformed($"{error}. The target's limits must be at least those of the source.")
                    : null,
            WriteResult.NoDatabase or WriteResult.NoPolicy => UnknownPolicy(),
            WriteResult.TooFewCopies(var copies, var reason) => BackupRefusal.Busy($"{copies.Message}: {reason}"),
            WriteResult.NoRoom => BackupRefusal.DiskFull(),
            _ => BackupRefusal.Busy("the write queue is full, or the node is shutting down"),
        };
        if (refusal is not null)
        {
            throw refusal;
        }
    }

    private static BackupRefusal UnknownPolicy() =>
        BackupRefusal.Busy("this node does not know the database or retention policy yet");

    private async Task ChangeAsync(StoreChange change)
    {
        if (await service.ChangeAsync(change) is ChangeResult.Refused refused)
        {
            throw BackupRefusal.Busy(refused.Error);
        }
    }

    /// <summary>If there are groups, the batch has only the last point of each.</summary>
    internal sealed record Points(string Database, string Policy, PointBatch Batch, byte[] Groups);
}
