using System.Diagnostics.CodeAnalysis;

namespace Trefoil.Cli.TimeSeries.Import;

/// <summary>A server answered a query with an error, or with less than the whole result.</summary>
[SuppressMessage("Design", "CA1032", Justification = "it always has a message")]
internal sealed class QueryRefusal(string message) : IOException(message)
{
    /// <summary>Whether the same query may succeed for each half of its period.</summary>
    public bool MayPassInHalves(Period period)
    {
        var isLimit = Message.Contains("max-select-", StringComparison.Ordinal)
            || Message.Contains("query-timeout", StringComparison.Ordinal);
        return isLimit && period.Length > Period.SecondNs;
    }
}
