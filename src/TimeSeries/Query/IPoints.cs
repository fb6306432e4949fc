using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Store;

namespace Trefoil.TimeSeries.Query;

/// <summary>What the names of a statement stand for, and the way to its points: those of this node's store, or those of a cluster.</summary>
internal interface IPoints
{
    /// <summary>What an answer from these points may lack; null if nothing.</summary>
    string? Warning => null;

    /// <summary>The database of this name; null if there is none.</summary>
    Database? Find(string database);

    /// <summary>The measurements that have series, policy by policy, by name.</summary>
    /// <param name="policies">Of one database.</param>
    /// <param name="named">What FROM names; empty means all.</param>
    IReadOnlyList<Measurement> Measurements(IReadOnlyList<Policy> policies, IReadOnlyList<Source> named);

    /// <summary>The same for a statement that reads only some times: a cluster asks only the shards for them.</summary>
    /// <param name="policies">Of one database.</param>
    /// <param name="named">What FROM names; empty means all.</param>
    /// <param name="range">The times. A measurement or a tag key without a point in them may be missing.</param>
    /// <param name="isEnough">Whether names from other times cannot matter. If they can, reachable shards add theirs.</param>
    IReadOnlyList<Measurement> Measurements(
        IReadOnlyList<Policy> policies, IReadOnlyList<Source> named, TimeRange range,
        Predicate<IReadOnlyList<Measurement>> isEnough) => Measurements(policies, named);

    /// <summary>For EXPLAIN: the nodes that <see cref="Groups"/> would ask, with their shards. Empty if one store has all.</summary>
    IReadOnlyList<(string Node, IReadOnlyList<int> Shards)> Asked(GroupRequest request) => [];

    /// <summary>The keys of the tags that series of a measurement have, in order.</summary>
    IReadOnlyList<string> TagKeys(Measurement measurement);

    /// <summary>The groups in the order of the answer, each with its points. One is read before the next is taken.</summary>
    /// <remarks>For raw points without LIMIT and OFFSET, one group may come several times with later points.</remarks>
    IEnumerable<Group> Groups(GroupRequest request);

    /// <summary>Gives the series of measurements that a condition holds for, in the order of their keys, each once.</summary>
    /// <param name="measurements">Each with its condition, whose references have their types; null means all series.</param>
    /// <param name="statement">Says what will be looked at: of series that do not differ in it one is enough.</param>
    /// <remarks>Only SHOW SERIES gets all of them, and in order.</remarks>
    Func<Measurement, IReadOnlyList<Series>> Series(IReadOnlyList<(Measurement Measurement, Expression? Condition)> measurements, Statement.ShowSchema statement);
}
