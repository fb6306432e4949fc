using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Gather;

/// <summary>A part of what a node has of an answer.</summary>
internal abstract record Part
{
    private Part()
    {
    }

    /// <summary>Values that were read since the part before this one.</summary>
    public long Points { get; init; }

    /// <summary>Series that were chosen since the part before this one.</summary>
    public int Series { get; init; }

    /// <summary>A measurement.</summary>
    /// <param name="Policy">Its place among those that were asked about.</param>
    /// <param name="Name">Of the measurement.</param>
    /// <param name="Fields">In any order.</param>
    /// <param name="TagKeys">In any order.</param>
    public sealed record Schema(int Policy, string Name, IReadOnlyList<Field> Fields, IReadOnlyList<string> TagKeys) : Part;

    /// <summary>A series; or, if only tags were asked for, those of some series.</summary>
    /// <param name="Source">The place of the measurement among those that were asked about.</param>
    /// <param name="Tags">Its tags.</param>
    public sealed record Tagged(int Source, IReadOnlyList<Tag> Tags) : Part;

    /// <summary>A group begins. They come in the order of the answer; what follows is of it.</summary>
    public sealed record Begin(string Measurement, IReadOnlyList<string> Values) : Part;

    /// <summary>What the group's points come to in some intervals.</summary>
    /// <param name="Read">Its place among the reads.</param>
    /// <param name="Windows">In any order; an interval may come more than once.</param>
    public sealed record Sums(int Read, WindowSums Windows) : Part;

    /// <summary>Points of a series.</summary>
    /// <param name="Read">Its place among the reads.</param>
    /// <param name="Source">The place of the measurement among those that were asked about.</param>
    /// <param name="Tags">The series'.</param>
    /// <param name="Table">In the direction of the query.</param>
    public sealed record Rows(int Read, int Source, IReadOnlyList<Tag> Tags, RowTable Table) : Part;

    /// <summary>All points of the group up to this time, in the query's direction, have been sent.</summary>
    /// <remarks>Sent only when a question asks for points by time.</remarks>
    public sealed record Progress(long Time) : Part;

    /// <summary>There is no answer, and would be none elsewhere: a limit was met.</summary>
    public sealed record Refused(string Error) : Part;

    /// <summary>There is no answer yet: the node has just returned, and other owners know what it missed.</summary>
    public sealed record Behind : Part;

    /// <summary>That was all.</summary>
    public sealed record End : Part;

    /// <summary>The rest does not come: the node broke off, or never answered. It says so of itself never.</summary>
    public sealed record Lost(string Reason) : Part;
}
