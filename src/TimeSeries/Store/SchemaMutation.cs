using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>Turns a <see cref="StoreChange"/> into schema records for all nodes. <paramref name="catalog"/> includes
/// staged changes, <paramref name="planner"/> validates the change, and <paramref name="maxFields"/> is per
/// measurement.</summary>
internal sealed class SchemaMutation(Catalog catalog, ChangePlanner planner, int maxFields)
{
    /// <summary>Continuous queries per database. Concurrent statements on several nodes may exceed it.</summary>
    public const int MaxQueries = 1000;

    /// <summary>Measurements whose types one deletion frees. More would evict other drops from the registers.</summary>
    private const int MaxEmptied = SchemaRegisters.MaxDrops / 10;

    /// <summary>Returns the change's records, or a refusal and no records.</summary>
    public (ChangeResult Result, IReadOnlyList<SchemaRecord> Records) Of(StoreChange change, HybridTime at)
    {
        if (planner.Excess(change) is { } excess)
        {
            return (excess, []);
        }

        var (result, records) = change switch
        {
            // // Other nodes may have objects that this node does not know yet.
            StoreChange.DropDatabase { Name: "" } => (new ChangeResult.Done(), []),
            StoreChange.DropDatabase drop => (new ChangeResult.Done(), [new SchemaRecord.DropDatabase(drop.Name, at)]),
            StoreChange.DropMeasurement drop => In(drop.Database, new SchemaRecord.DropMeasurement(drop.Database, drop.Name, at)),
            StoreChange.DropSeries drop => Delete(new(drop.Database, drop.Series, long.MinValue, long.MaxValue), at),
            StoreChange.Delete { FromNs: var from, ToNs: var to } when from > to => (new ChangeResult.Done(), []),
            StoreChange.Delete delete => Delete(delete, at),
            StoreChange.KeepFields keep => (new ChangeResult.Done(), Say(keep, at)),
            StoreChange.Repeat repeat => (new ChangeResult.Done(), [.. repeat.Records]),
            StoreChange.FenceOldDefaults fence => (new ChangeResult.Done(), RestateOldDefaults(fence.Database, at)),
            StoreChange.CreateQuery create => Create(create, at),
            StoreChange.DropQuery drop => (new ChangeResult.Done(),
                catalog.Find(drop.Database) is null ? [] : [new SchemaRecord.DropQuery(drop.Database, drop.Name, at)]),
            _ => (planner.Plan(change), planner.Records.SelectMany(record => Say(record, at)).ToArray()),
        };
        records = change.IsProvisional ? [.. records.Select(one => Provisional.Of(one, catalog.Registers))] : records;
        return Array.TrueForAll(records, SchemaCodec.IsSound)
            ? (result, records)
            : (new ChangeResult.Refused($"names and conditions are longer than the {SchemaCodec.MaxBytes} bytes of one message between nodes"), []);
    }

    private (ChangeResult Result, SchemaRecord[] Records) In(string database, params SchemaRecord[] records) =>
        catalog.Find(database) is null ? (ChangePlanner.NoDatabase(database), []) : (new ChangeResult.Done(), records);

    private SchemaRecord[] RestateOldDefaults(string database, HybridTime at) =>
    [
        .. (catalog.Find(database)?.Policies ?? []).Where(policy => policy != policy.Database.Default)
            .Select(policy => new SchemaRecord.KeepPolicy(database, policy.Settings, at)),
    ];

    /// <summary>An unconditional deletion empties measurements on all nodes, so their field types are reset.</summary>
    private (ChangeResult Result, SchemaRecord[] Records) Delete(StoreChange.Delete delete, HybridTime at)
    {
        var (database, series, fromNs, toNs) = delete;
        var isWhole = series.Where is null && fromNs <= PointBatch.EarliestNs && toNs >= PointBatch.LatestNs;
        var emptied = (isWhole ? catalog.Find(database)?.Policies ?? [] : []).SelectMany(policy => policy.Measurements)
            .Where(measurement => measurement.IsAgreed && series.HasInAllPolicies(measurement.Name))
            .Select(measurement => measurement.Name).Distinct().Order(StringComparer.Ordinal).Take(MaxEmptied);
        return In(database,
        [
            new SchemaRecord.DeletePoints(database, series.Text, fromNs, toNs, at),
            .. emptied.Select(name => new SchemaRecord.DropMeasurement(database, name, at)),
        ]);
    }

    private (ChangeResult Result, SchemaRecord[] Records) Create(StoreChange.CreateQuery create, HybridTime at)
    {
        var (database, name, text, doneNs) = create;
        var queries = catalog.Registers.Queries.Where(query => query.Database == database).ToList();
        return queries.Find(query => query.Name == name) switch
        {
            null when queries.Count >= MaxQueries => (new ChangeResult.Refused(
                $"a database has at most {MaxQueries} continuous queries: drop one, or use :MEASUREMENT"), []),
            null => In(database, new SchemaRecord.KeepQuery(database, name, text, doneNs, at)),
            var known when known.Text == text => (new ChangeResult.Done(), [known]),
            _ => (new ChangeResult.Refused("continuous query already exists"), []),
        };
    }

    /// <summary>Omits fields that no store would accept. The node that gets the points reports the error.</summary>
    private SchemaRecord[] Say(StoreChange.KeepFields keep, HybridTime at) =>
    [
        .. keep.Fields
            .GroupBy(field => field.Measurement)
            .Where(fields => (catalog.Find(keep.Database)?.Find(keep.Policy)?.Find(fields.Key)?.Fields.Count ?? 0) + fields.Count() <= maxFields)
            .Select(fields => (Fields: fields, Since: catalog.Agreed!.SinceOf(keep.Database, keep.Policy, fields.Key)))
            .SelectMany(each => each.Fields.Select(field => new SchemaRecord.KeepField(
                keep.Database, keep.Policy, field.Measurement, field.Name, field.Type, each.Since, at)))
            .Where(SchemaCodec.IsSound),
    ];

    private IEnumerable<SchemaRecord> Say(CatalogRecord record, HybridTime at)
    {
        switch (record)
        {
            case CatalogRecord.KeepDatabase(var name):
                yield return new SchemaRecord.KeepDatabase(name, at);
                break;
            case CatalogRecord.KeepPolicy(var database, var number, var settings, var isDefault):
                if (catalog.Find(number)?.Settings != settings)
                {
                    yield return new SchemaRecord.KeepPolicy(database, settings, at);
                }

                if (isDefault)
                {
                    yield return new SchemaRecord.PreferPolicy(database, settings.Name, at);
                }

                break;
            case CatalogRecord.DropPolicy(var number) when catalog.Find(number) is { } policy:
                yield return new SchemaRecord.DropPolicy(policy.Database.Name, policy.Settings.Name, at);
                if (policy.Database.Default == policy)
                {
                    yield return new SchemaRecord.PreferPolicy(policy.Database.Name, "", at);
                }

                break;
        }
    }
}
