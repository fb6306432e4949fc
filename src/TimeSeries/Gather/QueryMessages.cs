using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Gather;

/// <summary>Encodes queries to other nodes. Databases, policies and measurements are sent by name.</summary>
internal static class QueryMessages
{
    /// <summary>A query for the measurements in one or more policies of one database. <paramref name="named"/> is the
    /// FROM list; empty means all.</summary>
    public static Messages.Question Of(IReadOnlyList<Policy> policies, IReadOnlyList<Source> named)
    {
        var question = new Messages.SchemaQuestion { Database = policies[0].Database.Name, Policies = { policies.Select(policy => policy.Settings.Name) } };
        foreach (var source in named.OfType<Source.Measurement>())
        {
            (source.Pattern is null ? question.Names : question.Patterns).Add(source.Pattern?.Source ?? source.Name);
        }

        return new Messages.Question { Schema = question };
    }

    public static Messages.Question Of(GroupRequest request)
    {
        var question = new Messages.GroupQuestion
        {
            Sources = { request.Measurements.Select(Of) },
            Tags = { request.Tags },
            Descending = request.Descending,
            First = request.First is { } first ? Of(first) : null,
            Last = request.Last is { } last ? Of(last) : null,
            Reads = { request.Reads.Select(Of) },
        };
        ConditionTerms.Write(request.Condition, question.Condition);
        return new Messages.Question { Groups = question };
    }

    /// <summary>A query for the series of some measurements.</summary>
    public static Messages.Question Of(IEnumerable<Measurement> measurements, Expression? condition, Messages.SeriesQuestion.Types.Kind kind, IEnumerable<string> keys)
    {
        var question = new Messages.SeriesQuestion { Sources = { measurements.Select(Of) }, Kind = kind, Keys = { keys } };
        ConditionTerms.Write(condition, question.Condition);
        return new Messages.Question { Series = question };
    }

    public static Messages.GroupName Of(Group group) => new() { Measurement = group.Name, Values = { group.Tags.Select(tag => tag.Value) } };

    private static Messages.Source Of(Measurement measurement) =>
        new() { Database = measurement.Policy.Database.Name, Policy = measurement.Policy.Settings.Name, Measurement = measurement.Name };

    private static Messages.Read Of(PointRead read) => new()
    {
        Cells = { read.Request.Shown.Select(ConditionTerms.Write) },
        HasDriver = read.Request.HasDriver,
        IntervalNs = read.Windows.Interval,
        OffsetNs = read.Windows.Offset,
        Zone = read.Windows.Zone?.Id ?? "",
        FromNs = read.Windows.From,
        ToNs = read.Windows.To,
        Function = read.Function,
        End = read.End,
        MaxRows = read.MaxRows,
        MaxWindows = read.MaxWindows,
    };
}
