using System.Text.RegularExpressions;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Downsampling;

/// <summary>The result of parsing the stored text of a continuous query on this node.</summary>
/// <param name="Query">
/// Null if the text cannot be parsed. If only its time zone is unknown, this is the query in UTC. That must not run,
/// but it tells roughly when the query is due, and which other queries must wait for its output.
/// </param>
/// <param name="Problem">Why this node cannot run it; null if it can.</param>
internal sealed partial record StoredQuery(ContinuousQuery? Query, string? Problem)
{
    public static StoredQuery Parse(string text)
    {
        var parsed = ParseExactly(text);
        if (parsed.Problem is null)
        {
            return parsed;
        }

        var inUtc = ParseExactly(ZoneClause().Replace(text, "")).Query;
        var remedy = inUtc is null
            ? "Upgrade the node, or drop the query and create it again"
            : "Install the time zone files (the packages tzdata and tzdata-legacy)";
        return new(inUtc, $"this node cannot parse the query: {parsed.Problem}. {remedy}");
    }

    /// <summary>How long the next run has been due. Without a schedule, all time since the last run counts.</summary>
    public long LagNs(long doneNs, long nowNs) => Query?.LagNs(doneNs, nowNs) ?? Math.Max(0, nowNs - doneNs);

    private static StoredQuery ParseExactly(string text)
    {
        try
        {
            return ParsedQuery.Parse(text) switch
            {
                ParsedQuery.Parsed { Statements: [Statement.CreateContinuous create] } => new(new(create), null),
                ParsedQuery.Failed failed => new(null, failed.Error),
                _ => new(null, "it is not one CREATE CONTINUOUS QUERY statement"),
            };
        }
        catch (QueryFailure failure)
        {
            return new(null, failure.Message);
        }
    }

    /// <summary>Matches the clause as <see cref="QueryText"/> writes it.</summary>
    [GeneratedRegex(@" TZ\('[^']*'\)")]
    private static partial Regex ZoneClause();
}
