using Google.Protobuf.Collections;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Model;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Reads a question about groups as the store can be asked it.</summary>
internal static class AskedGroups
{
    /// <param name="question">The message.</param>
    /// <param name="measurements">Those that its sources name.</param>
    /// <exception cref="QueryFailure">It is none that this node knows.</exception>
    public static GroupRequest Read(Messages.GroupQuestion question, IReadOnlyList<Measurement> measurements)
    {
        var condition = Condition(question.Condition);
        return new GroupRequest(measurements, condition, question.Tags, [.. question.Reads.Select((read, i) => Read(read, i, condition))])
        {
            Descending = question.Descending,
            First = Read(question.First, question.Tags),
            Last = Read(question.Last, question.Tags),
        };
    }

    /// <exception cref="QueryFailure">They are no condition.</exception>
    public static Expression? Condition(IEnumerable<Messages.Term> terms) =>
        ConditionTerms.TryRead(terms, out var condition) ? condition : throw Unknown("a condition");

    private static Group? Read(Messages.GroupName? name, RepeatedField<string> tags) => name is null ? null
        : name.Values.Count == tags.Count ? new Group(name.Measurement, [.. tags.Zip(name.Values, (key, value) => new Tag(key, value))])
        : throw Unknown("a group");

    private static PointRead Read(Messages.Read read, int index, Expression? condition)
    {
        TimeZoneInfo? zone = null;
        if (read.Zone.Length > 0 && !TimeZoneInfo.TryFindSystemTimeZoneById(read.Zone, out zone))
        {
            throw new QueryFailure($"unable to find time zone {read.Zone} on a node");
        }

        if ((read.Function.Length > 0 && !PartialWindows.Has(read.Function)) || read.End is not ("" or "first" or "last") || read.IntervalNs < 0 || (read.Cells.Count == 0 && read.HasDriver))
        {
            throw Unknown("what to read");
        }

        IReadOnlyList<Expression.Reference> cells = [.. read.Cells.Select(cell => ConditionTerms.Read(cell) ?? throw Unknown($"the type {cell.Type}"))];
        return new PointRead(index, new ReadRequest(cells, read.HasDriver, condition), new Query.Windows(read.IntervalNs, read.OffsetNs, zone, read.FromNs, read.ToNs))
        {
            Function = read.Function,
            End = read.End,
            MaxRows = read.MaxRows,
        };
    }

    public static QueryFailure Unknown(string what) => new($"a node does not know {what} that it was asked for: it may be of another version");
}
