namespace Trefoil.TimeSeries.Query;

/// <summary>Gives a statement up; its message is the statement's error.</summary>
/// <remarks>
/// The one expected failure that is no value: a limit is met deep within loops over points, and a result to be looked at on every level would cost each
/// point. It never leaves the engine.
/// </remarks>
internal sealed class QueryFailure(string message) : Exception(message)
{
    /// <inheritdoc cref="QueryResult.IsUnconfirmed"/>
    public bool IsUnconfirmed { get; init; }

    public QueryResult ToResult() => new(0, [], Message) { IsUnconfirmed = IsUnconfirmed };
}
