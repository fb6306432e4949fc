namespace Trefoil.TimeSeries.InfluxQl;

/// <summary>A statement of InfluxQL. An empty database means the one that the request names.</summary>
internal abstract record Statement
{
    private Statement()
    {
    }

    /// <summary>SELECT</summary>
    public sealed record Select : Statement
    {
        /// <summary>The columns, as written.</summary>
        public required IReadOnlyList<SelectField> Fields { get; init; }

        /// <summary>What they are read from, at least one.</summary>
        public required IReadOnlyList<Source> Sources { get; init; }

        /// <summary>INTO; null without it.</summary>
        public Source.Measurement? Target { get; init; }

        /// <summary>WHERE; null without it.</summary>
        public Expression? Condition { get; init; }

        /// <summary>GROUP BY: tags, patterns, wildcards, time().</summary>
        public IReadOnlyList<Expression> Dimensions { get; init; } = [];

        /// <summary>What an interval without points shows.</summary>
        public Fill Fill { get; init; } = new(FillKind.Null);

        /// <summary>ORDER BY time; null if it is not there.</summary>
        public bool? Ascending { get; init; }

        /// <summary>LIMIT, OFFSET, SLIMIT, SOFFSET; 0 without them.</summary>
        public Paging Paging { get; init; }

        /// <summary>tz(); null is UTC.</summary>
        public TimeZoneInfo? Zone { get; init; }
    }

    /// <summary>SHOW DATABASES</summary>
    public sealed record ShowDatabases : Statement;

    /// <summary>SHOW RETENTION POLICIES</summary>
    public sealed record ShowPolicies(string Database) : Statement;

    /// <summary>SHOW MEASUREMENTS, SERIES, TAG KEYS, TAG VALUES, FIELD KEYS, and the cardinality of each.</summary>
    public sealed record ShowSchema(SchemaKind Kind, string Database) : Statement
    {
        /// <summary>SHOW ... CARDINALITY: how many.</summary>
        public bool IsCardinality { get; init; }

        /// <summary>Counted, not estimated. Both are counted here; the column's name differs.</summary>
        public bool IsExact { get; init; }

        /// <summary>FROM; empty means all measurements.</summary>
        public IReadOnlyList<Source> Sources { get; init; } = [];

        /// <summary>WITH KEY: what a tag's key has to be.</summary>
        public Func<string, bool>? HasKey { get; init; }

        /// <summary>WHERE; null without it.</summary>
        public Expression? Condition { get; init; }

        /// <summary>The policies of SHOW MEASUREMENTS ON db.rp, db.* or *.*; null if ON names none.</summary>
        internal PolicyScope? Scope { get; init; }

        /// <summary>GROUP BY of a cardinality.</summary>
        internal IReadOnlyList<Expression> Dimensions { get; init; } = [];

        /// <summary>LIMIT and OFFSET.</summary>
        public Paging Paging { get; init; }
    }

    /// <summary>SHOW QUERIES</summary>
    public sealed record ShowQueries : Statement;

    /// <summary>KILL QUERY</summary>
    public sealed record KillQuery(ulong Id) : Statement
    {
        /// <summary>ON; empty without it.</summary>
        internal string Host { get; init; } = "";
    }

    /// <summary>EXPLAIN and EXPLAIN ANALYZE</summary>
    internal sealed record Explain(Select Query, bool Analyzes) : Statement;

    /// <summary>A statement about something this server does not have: it is refused, or lists nothing.</summary>
    /// <param name="Name">Its first words.</param>
    /// <param name="Columns">What SHOW has as columns; null if it is no SHOW.</param>
    public sealed record Foreign(string Name, IReadOnlyList<string>? Columns) : Statement
    {
        /// <summary>Set for a statement about users, which a node runs although the query engine has none.</summary>
        internal UserCommand? Command { get; init; }
    }

    /// <summary>CREATE DATABASE; settings that are not named are null.</summary>
    public sealed record CreateDatabase(string Name, PolicySettings? Policy) : Statement;

    /// <summary>DROP DATABASE</summary>
    public sealed record DropDatabase(string Name) : Statement;

    /// <summary>CREATE RETENTION POLICY, and ALTER.</summary>
    public sealed record WritePolicy(string Database, PolicySettings Policy, bool IsNew, bool MakeDefault) : Statement;

    /// <summary>DROP RETENTION POLICY</summary>
    public sealed record DropPolicy(string Database, string Name) : Statement;

    /// <summary>CREATE CONTINUOUS QUERY. A duration of RESAMPLE that is not given is 0.</summary>
    internal sealed record CreateContinuous(string Database, string Name, long EveryNs, long ForNs, Select Query)
        : Statement;

    /// <summary>DROP CONTINUOUS QUERY</summary>
    internal sealed record DropContinuous(string Database, string Name) : Statement;

    /// <summary>SHOW CONTINUOUS QUERIES, or with STATUS their progress.</summary>
    internal sealed record ShowContinuous(bool IsStatus) : Statement;

    /// <summary>DROP MEASUREMENT</summary>
    public sealed record DropMeasurement(string Name) : Statement;

    /// <summary>DELETE takes points away, DROP SERIES whole series.</summary>
    public sealed record Delete(bool WholeSeries, IReadOnlyList<Source> Sources, Expression? Condition) : Statement;
}

/// <summary>A column of SELECT.</summary>
/// <param name="Expression">What is in it.</param>
/// <param name="Alias">AS; empty without it.</param>
internal sealed record SelectField(Expression Expression, string Alias = "");

/// <summary>What FROM names.</summary>
internal abstract record Source
{
    private Source()
    {
    }

    /// <summary>db.policy.name, or a pattern in the place of the name; what is not given is empty.</summary>
    public sealed record Measurement(string Database, string Policy, string Name, Expression.Pattern? Pattern = null) : Source
    {
        /// <summary>Whether it means the measurement of this name.</summary>
        public bool Has(string measurement) => Pattern?.IsMatch(measurement) ?? Name == measurement;
    }

    /// <summary>(SELECT ...)</summary>
    public sealed record Subquery(Statement.Select Select) : Source;
}

/// <summary>Which part of an answer is wanted; 0 is all.</summary>
/// <param name="Limit">Rows of each series.</param>
/// <param name="Offset">Rows of each series to leave out first.</param>
/// <param name="SeriesLimit">Series.</param>
/// <param name="SeriesOffset">Series to leave out first.</param>
internal readonly record struct Paging(long Limit, long Offset, long SeriesLimit, long SeriesOffset)
{
    /// <summary>Leaves out what comes before the offset and after the limit.</summary>
    public IEnumerable<T> Cut<T>(IEnumerable<T> rows) => Cut(rows, Limit, Offset);

    /// <summary>The same for series.</summary>
    public IEnumerable<T> CutSeries<T>(IEnumerable<T> series) => Cut(series, SeriesLimit, SeriesOffset);

    private static IEnumerable<T> Cut<T>(IEnumerable<T> items, long limit, long offset)
    {
        items = offset > 0 ? items.Skip((int)Math.Min(offset, int.MaxValue)) : items;
        return limit > 0 ? items.Take((int)Math.Min(limit, int.MaxValue)) : items;
    }
}

/// <summary>What an interval without points shows.</summary>
internal enum FillKind
{
    /// <summary>A row without a value; 0 for count().</summary>
    Null,

    /// <summary>No row.</summary>
    None,

    /// <summary>The value before it.</summary>
    Previous,

    /// <summary>What a line between its neighbours has there.</summary>
    Linear,

    /// <summary>A number.</summary>
    Number,
}

/// <summary>fill()</summary>
/// <param name="Kind">Which.</param>
/// <param name="Value">The number; null otherwise.</param>
internal readonly record struct Fill(FillKind Kind, Expression? Value = null);

/// <summary>What SHOW shows of the points.</summary>
internal enum SchemaKind
{
    /// <summary>Names of measurements.</summary>
    Measurements,

    /// <summary>Measurements with all their tags.</summary>
    Series,

    /// <summary>Keys of tags, by measurement.</summary>
    TagKeys,

    /// <summary>Values of tags, by measurement.</summary>
    TagValues,

    /// <summary>Fields and their types, by measurement.</summary>
    FieldKeys,
}

/// <summary>Settings of a retention policy as a statement gives them; null where it does not.</summary>
internal sealed record PolicySettings(string Name, long? DurationNs, int? Replicas, long? ShardGroupDurationNs);
