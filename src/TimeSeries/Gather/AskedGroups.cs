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
    /// <param name="budget">Of the question.</param>
    /// <exception cref="QueryFailure">It is none that this node knows.</exception>
    public static GroupRequest Read(
        Messages.GroupQuestion question, IReadOnlyList<Measurement> measurements, Budget budget)
    {
        var condition = Condition(question.Condition);
        var reads = question.Reads.Select((read, i) => Read(read, i, condition, budget));
        return new GroupRequest(measurements, condition, question.Tags, [.. reads])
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

    private static PointRead Read(Messages.Read read, int index, Expression? condition, Budget budget)
    {
        TimeZoneInfo? zone = null;
        if (read.Zone.Length > 0 && !TimeZoneInfo.TryFindSystemTimeZoneById(read.Zone, out zone))
        {
            throw new QueryFailure($"unable to find time zone {read.Zone} on a node");
        }

        if ((read.Function.Length > 0 && (!PartialWindows.Has(read.Function) || read.Cells.Count != 1))
            || read.End is not ("" or "first" or "last") || read.IntervalNs < 0
            || (read.Cells.Count == 0 && read.HasDriver))
        {
            throw Unknown("what to read");
        }

        IReadOnlyList<Expression.Reference> cells = [.. read.Cells.Select(cell => ConditionTerms.Read(cell) ?? throw Unknown($"the type {cell.Type}"))];
        var windows = new Query.Windows(read.IntervalNs, read.OffsetNs, zone, read.FromNs, read.ToNs);
        return new PointRead(index, new ReadRequest(cells, read.HasDriver, condition, budget), windows)
        {
            Function = read.Function,
            End = read.End,
            MaxRows = read.MaxRows,
            MaxWindows = read.MaxWindows,
        };
    }

    public static QueryFailure Unknown(string what) => new($"a node does not know {what} in the query: it may run another version");
}
