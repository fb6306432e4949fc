using Trefoil.Http;
using Trefoil.TimeSeries.InfluxQl;

namespace Trefoil.TimeSeries.Query;

/// <summary>What comes with a query besides its text.</summary>
internal sealed record QueryRequest
{
    /// <summary>Meant where a statement names none; empty if the request names none either.</summary>
    public string Database { get; init; } = "";

    /// <summary>Meant where a statement names none; empty is the database's default.</summary>
    public string Policy { get; init; } = "";

    /// <summary>Rows after which a piece of the answer is given out; 0 gives each statement's answer whole.</summary>
    public int ChunkRows { get; init; }

    /// <summary>Without <see cref="ChunkRows"/>: a long answer comes in pieces, which the caller joins.</summary>
    /// <remarks>With or without chunks, the rows of a piece can be read only until the next is asked for.</remarks>
    internal bool IsStreamed { get; init; }

    /// <summary>Only the points of this node's store are looked at, also where others have the rest.</summary>
    public bool IsLocal { get; init; }

    /// <summary>Whether a statement fails rather than give an answer that may miss acknowledged points.</summary>
    internal ReadRule Rule { get; init; }

    /// <summary>The text, for SHOW QUERIES.</summary>
    public string Text { get; init; } = "";

    /// <summary>Which databases SHOW DATABASES lists; null for all.</summary>
    internal Func<string, bool>? ShowsDatabase { get; init; }

    /// <summary>
    /// Set for a run of a continuous query: when it was due, which is what now() means. It reads no node that has not
    /// caught up, and leaves out points that the target would not retain.
    /// </summary>
    internal long? DueNs { get; init; }

    /// <summary>Runs statements about users; null where there are none.</summary>
    internal Func<UserCommand, CancellationToken, Task<QueryResult>>? Users { get; init; }
}

/// <summary>What a query may cost. At a limit it fails with an error that names it.</summary>
internal sealed record QueryLimits
{
    /// <summary>Series that one SELECT may read.</summary>
    public int MaxSeries { get; init; } = 1_000_000;

    /// <summary>Values that one SELECT may read, those that a block's summary answers for included.</summary>
    public long MaxPoints { get; init; } = 10_000_000_000;

    /// <summary>Rows that one SELECT may read one by one, and rows that its aggregates may give.</summary>
    public int MaxRows { get; init; } = 50_000_000;

    /// <summary>Intervals of GROUP BY time() in each series.</summary>
    public int MaxBuckets { get; init; } = 1_000_000;

    /// <summary>How long one statement may take.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>What all queries together may hold.</summary>
    internal QueryMemory Memory { get; init; } = QueryMemory.Default;
}
