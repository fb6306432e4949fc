using Trefoil.Replication.Quorums;

namespace Trefoil.TimeSeries.Store;

/// <summary>Why a point was not taken.</summary>
internal enum RefusalKind
{
    /// <summary>A field has another type in this measurement.</summary>
    FieldType,

    /// <summary>The database has as many series as it may have.</summary>
    SeriesLimit,

    /// <summary>A tag has as many values as it may have.</summary>
    TagValueLimit,

    /// <summary>The measurement has as many fields as it may have.</summary>
    FieldLimit,

    /// <summary>It is older than the retention policy keeps points.</summary>
    TooOld,

    /// <summary>It is longer than what goes from node to node.</summary>
    TooLong,
}

/// <summary>A point that was not taken.</summary>
/// <param name="Point">Its place in the batch, from 0.</param>
/// <param name="Kind">The reason.</param>
/// <param name="Error">The reason in words, InfluxDB's where it has them.</param>
internal readonly record struct PointRefusal(int Point, RefusalKind Kind, string Error);

/// <summary>What came of a batch of points.</summary>
internal abstract record WriteResult
{
    private WriteResult()
    {
    }

    /// <summary>All points but the refused ones are stored, once this is committed.</summary>
    /// <param name="Written">How many.</param>
    /// <param name="Refused">How many were not taken.</param>
    /// <param name="Refusals">The first of these, at most <see cref="TimeSeriesOptions.MaxRefusals"/>.</param>
    public sealed record Stored(int Written, int Refused, IReadOnlyList<PointRefusal> Refusals) : WriteResult
    {
        /// <summary>The highest version of the stored values that counted instead of the write's; 0 if none did.</summary>
        internal ulong LostTo { get; init; }
    }

    /// <summary>There is no such database; nothing was taken.</summary>
    public sealed record NoDatabase(string Name) : WriteResult;

    /// <summary>The database has no such retention policy, or no default one; nothing was taken.</summary>
    public sealed record NoPolicy(string Name) : WriteResult;

    /// <summary>Too much is waiting for the disk; nothing was taken. It may be sent again.</summary>
    public sealed record Full : WriteResult;

    /// <summary>Fewer nodes have it than were asked for. It stays where it is, and may reach the others later: it should be sent again.</summary>
    /// <param name="Problem">How many have it.</param>
    /// <param name="Reason">Why not more, of one that has not.</param>
    public sealed record TooFewCopies(ReplicationError.QuorumNotReached Problem, string Reason) : WriteResult;

    /// <summary>Too many disks are full; nothing was taken. It may be sent again.</summary>
    internal sealed record NoRoom : WriteResult
    {
        public const string Error = "the disk is full: nothing was stored. Drop data or free disk space, then retry";
    }

    /// <summary>The store is shutting down; nothing was taken.</summary>
    public sealed record Closed : WriteResult;
}
