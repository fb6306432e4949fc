using System.Globalization;
using System.Text;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>InfluxDB's rules for the statements that create databases and change retention policies.</summary>
/// <remarks>They are not the store's, so that names and settings which an earlier release took stay usable.</remarks>
internal static class PolicyStatements
{
    private const string Conflict = "retention policy conflicts with an existing policy";

    /// <summary>Null if there is nothing to do.</summary>
    public static StoreChange? Of(Statement statement, StoreReader reader) => statement switch
    {
        Statement.CreateDatabase create => Create(create, reader.Find(create.Name)),
        Statement.WritePolicy { IsNew: true } create => Create(create, reader.Find(create.Database)),
        Statement.WritePolicy alter => Alter(alter, reader.Find(alter.Database)),
        Statement.DropPolicy drop when reader.Find(drop.Database) is not null =>
            new StoreChange.DropPolicy(drop.Database, drop.Name),
        _ => null,
    };

    /// <summary>A warning if the statement asks for more copies than points get; otherwise null.</summary>
    public static string? RemarkOn(Statement statement, int copies)
    {
        var asked = (statement as Statement.WritePolicy)?.Policy ?? (statement as Statement.CreateDatabase)?.Policy;
        return asked?.Replicas > copies
            ? $"REPLICATION {asked.Replicas} has no effect: the nodes and timeseries_replicas decide the number of "
                + $"copies, which is {copies}"
            : null;
    }

    private static StoreChange Create(Statement.CreateDatabase create, Database? database)
    {
        if (database is null)
        {
            CheckName(create.Name);
        }

        if (create.Policy is not { } asked)
        {
            return new StoreChange.CreateDatabase(create.Name);
        }

        // What the statement leaves out matches whatever an existing policy has.
        var name = asked.Name.Length > 0 ? asked.Name : RetentionPolicy.DefaultName;
        var known = database?.Find(name);
        var policy = New(asked with { Name = name }, known);
        return database is { Policies.Count: 0 } ? new StoreChange.CreatePolicy(create.Name, policy, MakeDefault: true)
            : known is not null && known != database!.Default ? throw new QueryFailure(Conflict)
            : new StoreChange.CreateDatabase(create.Name, policy);
    }

    private static StoreChange.CreatePolicy Create(Statement.WritePolicy create, Database? database)
    {
        var known = create.Policy.Name.Length > 0 ? database?.Find(create.Policy.Name) : null;
        var policy = New(create.Policy, known);
        return create.MakeDefault && known?.Settings == policy && known != database!.Default
            ? throw new QueryFailure(Conflict)
            : new StoreChange.CreatePolicy(create.Database, policy, create.MakeDefault);
    }

    private static StoreChange.AlterPolicy Alter(Statement.WritePolicy alter, Database? database)
    {
        var (name, duration, replicas, shard) = alter.Policy;
        var kept = duration ?? database?.Find(name)?.Settings.DurationNs ?? 0;
        return new StoreChange.AlterPolicy(
            alter.Database, name, duration, shard is null ? null : ShardGroup(shard, kept), replicas,
            alter.MakeDefault);
    }

    private static RetentionPolicy New(PolicySettings asked, Policy? known)
    {
        if (known is null)
        {
            CheckName(asked.Name);
        }

        var duration = asked.DurationNs ?? known?.Settings.DurationNs ?? 0;

        // Release 0.1.0 kept a shard duration below an hour, and chose a day for 180 days. Its statements still match.
        var earlier = asked.ShardGroupDurationNs > 0 ? asked.ShardGroupDurationNs.Value
            : duration == 180 * 24 * RetentionPolicy.HourNs ? 24 * RetentionPolicy.HourNs
            : -1;
        var shard = known?.Settings.ShardGroupDurationNs == earlier
            ? earlier
            : ShardGroup(asked.ShardGroupDurationNs, duration);
        return duration is > 0 and < RetentionPolicy.HourNs
            ? throw new QueryFailure("retention policy duration must be at least 1h0m0s")
            : new RetentionPolicy(
                asked.Name, duration, shard, asked.Replicas ?? known?.Settings.Replicas ?? 1);
    }

    /// <summary>At least an hour. The default is an hour below two days, a day below 180 days, else a week.</summary>
    private static long ShardGroup(long? askedNs, long durationNs) =>
        askedNs > 0 ? Math.Max(askedNs.Value, RetentionPolicy.HourNs) : durationNs switch
        {
            0 or >= 180 * 24 * RetentionPolicy.HourNs => RetentionPolicy.WeekNs,
            < 48 * RetentionPolicy.HourNs => RetentionPolicy.HourNs,
            _ => 24 * RetentionPolicy.HourNs,
        };

    /// <summary>InfluxDB makes directories of these names.</summary>
    private static void CheckName(string name)
    {
        if (name is "" or "." or ".."
            || name.EnumerateRunes().Any(rune => rune.Value is '/' or '\\' || !IsPrintable(rune)))
        {
            throw new QueryFailure("invalid name");
        }
    }

    private static bool IsPrintable(Rune rune) => rune.Value == ' ' || Rune.GetUnicodeCategory(rune)
        is not ((>= UnicodeCategory.SpaceSeparator and <= UnicodeCategory.PrivateUse)
            or UnicodeCategory.OtherNotAssigned);
}
