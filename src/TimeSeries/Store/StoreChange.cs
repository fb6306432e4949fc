using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Schema;

namespace Trefoil.TimeSeries.Store;

/// <summary>What may be asked of a store besides writing points.</summary>
internal abstract record StoreChange
{
    private StoreChange()
    {
    }

    /// <summary>What it creates must not override what nodes have that could not be asked.</summary>
    internal bool IsProvisional { get; init; }

    internal bool RemovesPoints => this is DropDatabase or DropPolicy or DropMeasurement or DropSeries or Delete
        || (this is Repeat repeat && repeat.Records.Any(record => record.IsDrop));

    /// <summary>It must reach an owner in every quorum of every shard, so that all later writes learn of it.</summary>
    internal bool FencesWrites => RemovesPoints || this is FenceOldDefaults;

    /// <summary>Makes a database with one policy, its default. One that is there already is left as it is.</summary>
    public sealed record CreateDatabase(string Name, RetentionPolicy? Policy = null) : StoreChange;

    /// <summary>Takes a database with all its points away; nothing happens if it is not there.</summary>
    public sealed record DropDatabase(string Name) : StoreChange;

    /// <summary>Adds a policy; one that is there with the same settings is left as it is.</summary>
    public sealed record CreatePolicy(string Database, RetentionPolicy Policy, bool MakeDefault) : StoreChange;

    /// <summary>Gives a policy other settings; null keeps what is.</summary>
    public sealed record AlterPolicy(string Database, string Name, long? DurationNs, long? ShardGroupDurationNs, int? Replicas, bool MakeDefault) : StoreChange;

    /// <summary>Takes a policy with its points away.</summary>
    public sealed record DropPolicy(string Database, string Name) : StoreChange;

    /// <summary>Takes a measurement with all its points away, in every policy of the database; nothing happens if it is not there.</summary>
    public sealed record DropMeasurement(string Database, string Name) : StoreChange;

    /// <summary>Takes series with all their points away, in every policy of the database.</summary>
    public sealed record DropSeries(string Database, SeriesSelector Series) : StoreChange;

    /// <summary>Takes points away, in every policy unless the selector names one; emptied series go too.</summary>
    /// <param name="Database">Where.</param>
    /// <param name="Series">Which.</param>
    /// <param name="FromNs">The first time, included.</param>
    /// <param name="ToNs">The last time, included.</param>
    public sealed record Delete(string Database, SeriesSelector Series, long FromNs, long ToNs) : StoreChange;

    /// <summary>Gives fields their types before any point has them; those that have one keep it. Only in a store with a <see cref="TimeSeriesOptions.Placement"/>.</summary>
    public sealed record KeepFields(string Database, string Policy, IReadOnlyList<NewField> Fields) : StoreChange;

    /// <summary>Adds a continuous query whose runs begin after a time; an equal one is left as it is.</summary>
    internal sealed record CreateQuery(string Database, string Name, string Text, long DoneNs) : StoreChange;

    /// <summary>Merges records of a standby's source, with their times. Only in a store with shards.</summary>
    internal sealed record Repeat(IReadOnlyList<SchemaRecord> Records) : StoreChange;

    /// <summary>Follows a change of the default that a member has missed, and restates the other policies.</summary>
    /// <remarks>A write that has gone to one of them as the default then knows that it may be too late for that.</remarks>
    internal sealed record FenceOldDefaults(string Database) : StoreChange;

    /// <summary>Takes a continuous query away; nothing happens if it is not there.</summary>
    internal sealed record DropQuery(string Database, string Name) : StoreChange;
}

/// <summary>A field that a point is about to have.</summary>
/// <param name="Measurement">Of the field.</param>
/// <param name="Name">Its name.</param>
/// <param name="Type">Its type.</param>
internal sealed record NewField(string Measurement, string Name, FieldType Type);

/// <summary>What came of a <see cref="StoreChange"/>.</summary>
internal abstract record ChangeResult
{
    private ChangeResult()
    {
    }

    /// <summary>It is so, once it is committed.</summary>
    /// <param name="Series">How many series were touched.</param>
    public sealed record Done(int Series = 0) : ChangeResult
    {
        /// <summary>What the other nodes of a cluster are to be told.</summary>
        public IReadOnlyList<SchemaRecord> Said { get; init; } = [];
    }

    /// <summary>Nothing happened; the text says why, in InfluxDB's words where it has them.</summary>
    public sealed record Refused(string Error) : ChangeResult;
}

/// <summary>What came of records that all nodes are to agree on.</summary>
/// <param name="Changed">How many were news here.</param>
/// <param name="Newer">What is known here and counts instead of others.</param>
/// <param name="Refused">How many speak of series in a way that this version does not know.</param>
internal sealed record SchemaAnswer(int Changed, IReadOnlyList<SchemaRecord> Newer, int Refused)
{
    /// <summary>Fields that had another type here.</summary>
    public IReadOnlyList<ReplacedType> Replaced { get; init; } = [];
}

/// <summary>A field that two nodes had given two types, while they did not hear of each other.</summary>
/// <param name="Field">As all agree on it.</param>
/// <param name="Was">What it was here.</param>
internal sealed record ReplacedType(SchemaRecord.KeepField Field, FieldType Was);
