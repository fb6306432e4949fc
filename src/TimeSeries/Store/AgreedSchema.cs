using Trefoil.Primitives;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>Merges the cluster's agreed schema and applies it to this store's databases, policies, fields and
/// points.</summary>
/// <remarks>A drop and its effect on points share one WAL record. Databases, policies and fields are reconciled with
/// the registers, so <see cref="Begin"/> completes any update that a crash interrupted. <paramref name="said"/> turns a
/// change into schema records for all nodes. <paramref name="planner"/> finds a deletion's points.
/// <paramref name="apply"/> logs and applies records, and rewrites points that were removed along with deleted
/// ones.</remarks>
internal sealed class AgreedSchema(Catalog catalog, SchemaMutation said, ChangePlanner planner, Action<List<CatalogRecord>, IReadOnlyList<VersionedPoints>, HybridTime> apply)
{
    private readonly List<ReplacedType> _replaced = []; // by the records that are taken in now
    private long _rules;
    private long _replacedTypes;

    /// <summary>Increases when previously refused points may have become acceptable. Any thread.</summary>
    public long Rules => Interlocked.Read(ref _rules);

    /// <summary>See <see cref="TimeSeriesStore.ReplacedTypes"/>.</summary>
    public long ReplacedTypes => Interlocked.Read(ref _replacedTypes);

    private SchemaRegisters Registers => catalog.Registers;

    /// <summary>Called after the store opens or is placed. Makes records of a schema that has none yet.</summary>
    /// <param name="at">The time of those records.</param>
    /// <param name="strangers">The schema of a cluster that this store was never in, which it joins now.</param>
    public void Begin(HybridTime at, SchemaRegisters? strangers)
    {
        if (strangers is not null && Registers.Position is { } former)
        {
            // This store's deletions have been applied, and must not reach the points of the other cluster.
            var last = Math.Max(former.Confirmed, Registers.LastDrop.Packed);
            Apply(at, [new CatalogRecord.Advance(former with { Confirmed = last, Horizon = last })]);
        }

        if (strangers is not null || Registers.Records.All(record => record.IsOfQuery))
        {
            // // Continuous queries get their database's timestamp; otherwise a peer's older drop would end only them.
            var queries = Registers.Queries.Where(query => catalog.Find(query.Database) is not null)
                .Select(query => query with { At = at });
            Merge([.. catalog.Databases.SelectMany(each => LoneSchema.Describe(each, strangers, at)), .. queries], at);
        }

        Registers.Records.Select(record => record.Database).Concat(catalog.Databases.Select(database => database.Name)).Distinct().ToList().ForEach(name => Follow(name, at));
    }

    /// <summary>Why a cluster's deletions keep this store from joining it; null if they cover none of its points.</summary>
    public string? DeletionConflict(SchemaRegisters strangers)
    {
        return strangers.Records.FirstOrDefault(Covers) is not { } drop ? null
            : $"A deletion that the cluster has made in database '{drop.Database}' would remove points of this node. "
                + "Remove the node from the cluster and start it alone, then copy its points with 'trefoil ts import'.";

        bool Covers(SchemaRecord record)
        {
            var isUnreadable = record is SchemaRecord.DeletePoints delete && SeriesSelector.TryParse(delete.Series) is null;
            if (!record.IsDrop || record.IsOfQuery || isUnreadable || catalog.Find(record.Database) is not { } database)
            {
                return false;
            }

            var (policies, series, from, to) = ScopeOf(record, database.Policies);
            return planner.Covers(policies, series, from, to, record.At.Packed);
        }
    }

    /// <summary>Applies a change locally. The caller sends it to the other nodes.</summary>
    public ChangeResult Stage(StoreChange change, HybridTime at)
    {
        var (result, records) = said.Of(change, at);
        Merge(records, at);
        return result is ChangeResult.Done done ? done with { Said = records } : result;
    }

    /// <summary>The index of the last <see cref="Advance"/>, from before its records are visible. Any thread.</summary>
    public ulong BegunIndex { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    public SchemaPlan Plan(IReadOnlyList<StoreChange> changes, HybridTime at) => new(catalog, said, changes, at);

    /// <summary>Applies committed records. The position is logged last, so a crash only repeats them.</summary>
    public SchemaAnswer Advance(IReadOnlyList<SchemaRecord> records, SchemaPosition position, HybridTime at)
    {
        BegunIndex = position.Index;
        var answer = Merge(records, at);
        Apply(at, [new CatalogRecord.Advance(position)]);
        return answer;
    }

    /// <summary>Merges a peer's records, except for drops that this node has had and may have forgotten.</summary>
    public SchemaAnswer MergeFromPeer(IReadOnlyList<SchemaRecord> records, HybridTime at) =>
        Merge([.. records.Where(record => !(record.IsDrop && record.At.Packed <= Registers.Position?.Horizon))], at);

    /// <summary>Merges records issued by any node.</summary>
    public SchemaAnswer Merge(IReadOnlyList<SchemaRecord> records, HybridTime at)
    {
        _replaced.Clear();
        var (news, newer, refused) = (new List<SchemaRecord>(), new List<SchemaRecord>(), 0);
        foreach (var record in records.SelectMany(one => Provisional.Outlasting(one, Registers).Append(one).ToList()))
        {
            if (record is SchemaRecord.DeletePoints delete && SeriesSelector.TryParse(delete.Series) is null)
            {
                refused++;
                continue;
            }

            var merged = Registers.Merge(record);
            if (merged.IsNews)
            {
                news.Add(record);
            }
            else if (merged.Newer is not null)
            {
                newer.Add(merged.Newer);
            }
        }

        var changed = news.Count;
        Apply(at, news.Where(record => !record.IsDrop || record.IsOfQuery)
            .Select(record => new CatalogRecord.Agree(record)));
        news.RemoveAll(record => record.IsOfQuery);
        foreach (var drop in news.Where(record => record.IsDrop))
        {
            Drop(drop, at);
        }

        foreach (var database in news.GroupBy(record => record.Database))
        {
            Follow(database.Key, at, database.All(record => record is SchemaRecord.KeepField or SchemaRecord.DeletePoints) ? database : null);
        }

        if (news.Exists(record => record is not (SchemaRecord.DeletePoints or SchemaRecord.KeepField)))
        {
            Interlocked.Increment(ref _rules);
        }

        return new SchemaAnswer(changed, newer, refused) { Replaced = [.. _replaced] };
    }

    /// <summary>Removes the data that predates a drop. Dropped databases and policies are removed later by
    /// <c>Follow</c>; those that were recreated remain.</summary>
    private void Drop(SchemaRecord drop, HybridTime at)
    {
        var there = (catalog.Find(drop.Database)?.Policies ?? []).Where(policy => Head(drop.Database).OfType<SchemaRecord.KeepPolicy>().Any(keep => keep.Settings.Name == policy.Settings.Name));
        var (policies, series, from, to) = ScopeOf(drop, there);
        var forgotten = drop is SchemaRecord.DeletePoints ? [] : policies.SelectMany(policy => policy.Measurements)
            .Where(measurement => measurement.IsAgreed && series.Has(measurement.Policy, measurement.Name))
            .Select(measurement => new CatalogRecord.ForgetFields(measurement.Policy.Number, measurement.Name));
        var deletion = planner.Delete(policies, series, from, to, catalog.KeepsVersions ? drop.At.Packed : ulong.MaxValue);
        apply([new CatalogRecord.Agree(drop), .. deletion.Records, .. forgotten], deletion.Rest, at);
    }

    private static (IEnumerable<Policy>, SeriesSelector, long FromNs, long ToNs) ScopeOf(
        SchemaRecord drop, IEnumerable<Policy> there) => drop switch
        {
            SchemaRecord.DropPolicy(_, var name, _) => (there.Where(policy => policy.Settings.Name == name), SeriesSelector.All, long.MinValue, long.MaxValue),
            SchemaRecord.DropMeasurement(_, var name, _) => (there, SeriesSelector.Measurement(name), long.MinValue, long.MaxValue),
            SchemaRecord.DeletePoints delete => (there, SeriesSelector.TryParse(delete.Series)!, delete.FromNs, delete.ToNs),
            _ => (there, SeriesSelector.All, long.MinValue, long.MaxValue),
        };

    /// <summary>The registers' records for a database and its policies.</summary>
    private IEnumerable<SchemaRecord> Head(string database) => Registers.Of(database).TakeWhile(record => record is not SchemaRecord.KeepField);

    /// <summary>Updates a database to match the registers. <paramref name="fields"/> lists the only fields that may
    /// differ; null if anything may.</summary>
    private void Follow(string name, HybridTime at, IEnumerable<SchemaRecord>? fields = null)
    {
        if (fields is null && !FollowPolicies(name, at))
        {
            return;
        }

        Apply(at, (fields ?? Registers.Of(name)).OfType<SchemaRecord.KeepField>()
            .SelectMany(field => Follow(field, catalog.Find(name))));
    }

    private bool FollowPolicies(string name, HybridTime at)
    {
        var (database, said) = (catalog.Find(name), Head(name).ToList());
        if (!said.OfType<SchemaRecord.KeepDatabase>().Any())
        {
            Apply(at, database is null ? [] : [new CatalogRecord.DropDatabase(name)]);
            return false;
        }

        var (next, wanted) = (catalog.NextPolicy, said.OfType<SchemaRecord.KeepPolicy>().Select(keep => keep.Settings).ToList());
        var known = database?.Policies ?? [];
        Apply(at,
        [
            .. database is null ? [new CatalogRecord.KeepDatabase(name)] : Array.Empty<CatalogRecord>(),
            .. known.Where(policy => !wanted.Exists(settings => settings.Name == policy.Settings.Name)).Select(policy => new CatalogRecord.DropPolicy(policy.Number)),
            .. wanted.Where(settings => database?.Find(settings.Name)?.Settings != settings)
                .Select(settings => new CatalogRecord.KeepPolicy(name, database?.Find(settings.Name)?.Number ?? next++, settings, IsDefault: false)),
        ]);

        database = catalog.Find(name)!;
        var preferred = said.OfType<SchemaRecord.PreferPolicy>().FirstOrDefault()?.Policy is { Length: > 0 } policy ? database.Find(policy) : null;
        Apply(at, preferred == database.Default ? [] : [new CatalogRecord.PreferPolicy(name, preferred?.Number ?? 0)]);
        return true;
    }

    private CatalogRecord[] Follow(SchemaRecord.KeepField field, Database? database)
    {
        var policy = database?.Find(field.Policy);
        var measurement = policy?.Find(field.Measurement);
        var found = measurement?.Find(field.Field);
        if (policy is null || (found is { IsAgreed: true, Type: var type } && type == field.Type))
        {
            return [];
        }

        var keep = new CatalogRecord.KeepField(policy.Number, field.Measurement, field.Field, field.Type);
        if (found is not { } known || known.Type == field.Type)
        {
            return [keep];
        }

        Interlocked.Increment(ref _rules);
        Interlocked.Increment(ref _replacedTypes);
        _replaced.Add(new ReplacedType(field, known.Type));
        var keepsValues = Registers.Position is not null && planner.HasValues(measurement!.Value, known);
        return keepsValues ? [new CatalogRecord.RenameConflicting(keep with { Type = known.Type }), keep] : [keep];
    }

    private void Apply(HybridTime at, IEnumerable<CatalogRecord> records)
    {
        var list = records.ToList();
        if (list.Count > 0)
        {
            apply(list, [], at);
        }
    }
}
