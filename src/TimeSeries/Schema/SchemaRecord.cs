using Trefoil.Primitives;
using Trefoil.TimeSeries.Model;

namespace Trefoil.TimeSeries.Schema;

/// <summary>Something that all nodes must agree on, and when it was said. <see cref="SchemaRegisters"/> unites them in any order.</summary>
/// <remarks>Of a register the latest record counts, but for the type of a field, where the earliest does. What is dropped is so for everything that was said before the drop.</remarks>
internal abstract record SchemaRecord
{
    private SchemaRecord(string database, HybridTime at) => (Database, At) = (database, at);

    /// <summary>Of which database; each has registers of its own.</summary>
    public string Database { get; init; }

    /// <summary>When it was said. Points carry times of the same clocks.</summary>
    public HybridTime At { get; init; }

    /// <summary>The database is there.</summary>
    public sealed record KeepDatabase(string Database, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>It is not, nor anything in it that is not later.</summary>
    public sealed record DropDatabase(string Database, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>The database has this retention policy.</summary>
    public sealed record KeepPolicy(string Database, RetentionPolicy Settings, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>It has not, nor any points of it that are not later.</summary>
    public sealed record DropPolicy(string Database, string Policy, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>This policy is meant where none is named; empty: none is.</summary>
    public sealed record PreferPolicy(string Database, string Policy, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>The field has this type.</summary>
    /// <param name="Database">Of the measurement.</param>
    /// <param name="Policy">Of the measurement.</param>
    /// <param name="Measurement">Of the field.</param>
    /// <param name="Field">Its name.</param>
    /// <param name="Type">Its type.</param>
    /// <param name="Since">
    /// <see cref="HybridTime.Packed"/> of the last drop that its writer knew of, of the measurement, the policy or the database; 0 without one. A later drop ends the
    /// field, an earlier one is no news: so "the earliest counts" starts anew with each drop, in whatever order records arrive.
    /// </param>
    /// <param name="At">When.</param>
    public sealed record KeepField(string Database, string Policy, string Measurement, string Field, FieldType Type, ulong Since, HybridTime At)
        : SchemaRecord(Database, At);

    /// <summary>The measurement has no points in any policy that are not later, and its fields have no types.</summary>
    public sealed record DropMeasurement(string Database, string Measurement, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>Series have no points from one time to another, both included, that were not written later.</summary>
    /// <param name="Database">In all its policies, unless <paramref name="Series"/> names one.</param>
    /// <param name="Series">Which, in InfluxQL: what follows DELETE, without times.</param>
    /// <param name="FromNs">Nanoseconds since 1970.</param>
    /// <param name="ToNs">Nanoseconds since 1970.</param>
    /// <param name="At">When.</param>
    public sealed record DeletePoints(string Database, string Series, long FromNs, long ToNs, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>A continuous query and its progress. A run replaces the record, and keeps its time.</summary>
    /// <param name="Database">What it is dropped with.</param>
    /// <param name="Name">Unique in the database.</param>
    /// <param name="Text">Its CREATE statement, with every measurement's database and policy.</param>
    /// <param name="DoneNs">All runs due up to this Unix time are done, and their writes acknowledged.</param>
    /// <param name="At">When it was created.</param>
    internal sealed record KeepQuery(string Database, string Name, string Text, long DoneNs, HybridTime At)
        : SchemaRecord(Database, At)
    {
        /// <summary>The default before the first run.</summary>
        public QueryAttempt Last { get; init; } = new(0, "", 0, "");
    }

    /// <summary>The database has no continuous query of this name that was not created later.</summary>
    internal sealed record DropQuery(string Database, string Name, HybridTime At) : SchemaRecord(Database, At);

    /// <summary>It is about a continuous query, so nothing follows from it for the catalog or the points.</summary>
    internal bool IsOfQuery => this is KeepQuery or DropQuery;

    /// <summary>It takes something away, and is forgotten when nobody can have it any more: <see cref="SchemaRegisters.KeptDays"/>.</summary>
    internal bool IsDrop => this is DropDatabase or DropPolicy or DropMeasurement or DeletePoints or DropQuery;
}

/// <summary>One run of a continuous query.</summary>
/// <param name="AtMs">When it ended, in Unix milliseconds; 0 if there was none.</param>
/// <param name="Node">The name of the node that ran it.</param>
/// <param name="Written">Points.</param>
/// <param name="Error">Empty if it succeeded.</param>
internal readonly record struct QueryAttempt(long AtMs, string Node, long Written, string Error);
