using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>What a node says of its databases when it joins a cluster, so that neither side loses points.</summary>
internal static class LoneSchema
{
    /// <summary>A field that has another type there: values of one of the two would be hidden. Null if there is none.</summary>
    public static string? Conflict(IEnumerable<Database> databases, SchemaRegisters others)
    {
        foreach (var database in databases)
        {
            var there = others.Of(database.Name).OfType<SchemaRecord.KeepField>().ToDictionary(field => (field.Policy, field.Measurement, field.Field), field => field.Type);
            foreach (var measurement in database.Policies.SelectMany(policy => policy.Measurements))
            {
                bool Differs(Field own) => own.Type != there.GetValueOrDefault(
                    (measurement.Policy.Settings.Name, measurement.Name, own.Name), own.Type);
                if (measurement.Fields.Where(Differs).ToList() is [var field, ..])
                {
                    return $"Field '{field.Name}' of '{measurement.Name}' in database '{database.Name}' has another type in this node's store than in the cluster. "
                        + "Remove the node from the cluster and start it standalone; write the field under another name and drop the old one, then join again.";
                }
            }
        }

        return null;
    }

    /// <summary>Records of a database. Of a retention policy that both have, the longer duration counts; which one is the default is for the others to say.</summary>
    public static IEnumerable<SchemaRecord> Describe(Database database, SchemaRegisters? others, HybridTime at)
    {
        var there = others?.Of(database.Name).ToList() ?? [];
        var own = new SchemaRecord.PreferPolicy(database.Name, database.Default?.Settings.Name ?? "", at);
        var preferred = there.OfType<SchemaRecord.PreferPolicy>().FirstOrDefault() ?? own;
        return
        [
            new SchemaRecord.KeepDatabase(database.Name, at),
            preferred.Policy == own.Policy ? preferred : preferred with { At = at },
            .. database.Policies.Select(policy => Longer(policy.Settings)),
            .. database.Policies.SelectMany(policy => policy.Measurements).SelectMany(measurement => measurement.Fields.Select(field =>
                new SchemaRecord.KeepField(database.Name, measurement.Policy.Settings.Name, measurement.Name, field.Name, field.Type, Since: 0, at))),
        ];

        // A record of the others that differs gets a new time, so that it wins against this store's own.
        SchemaRecord.KeepPolicy Longer(RetentionPolicy settings) =>
            there.OfType<SchemaRecord.KeepPolicy>().FirstOrDefault(keep => keep.Settings.Name == settings.Name) switch
            {
                { } known when known.Settings == settings => known,
                { } known when !settings.KeepsLongerThan(known.Settings) => known with { At = at },
                _ => new(database.Name, settings, at),
            };
    }
}
