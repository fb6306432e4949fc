using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Http;

/// <summary>The parameters that decide about an unconfirmed answer, and the header that marks one.</summary>
internal static class ReadConsistency
{
    public static readonly string[] Parameters = [IncompleteAnswer.Quorum, IncompleteAnswer.Stale];

    /// <summary>Reads the parameters <c>quorum</c> and <c>stale</c>, and checks them against <c>local</c>.</summary>
    public static Refusal? Read(QueryParameters parameters, out ReadRule rule)
    {
        var isQuorum = parameters[IncompleteAnswer.Quorum] == "true";
        var isStale = parameters[IncompleteAnswer.Stale] == "true";
        rule = IncompleteAnswer.RuleOf(isQuorum, isStale);
        var problem = Array.Find(Parameters, name => parameters[name] is not ("" or "true" or "false")) switch
        {
            { } name => $"invalid {name} \"{parameters[name]}\": it is true or false",
            _ when isQuorum && isStale => IncompleteAnswer.Contradiction,
            _ when isQuorum && parameters["local"] == "true" => "quorum=true and local=true exclude each other",
            _ => null,
        };
        return problem is null ? null : new(StatusCodes.Status400BadRequest, problem);
    }

    /// <summary>
    /// Sets the status for a refused result, or the header for a marked one. CSV has no other place for a mark, so
    /// there it may be too late.
    /// </summary>
    public static QueryResult Mark(HttpResponse response, QueryResult result, AnswerFormat format)
    {
        if (result.IsUnconfirmed && !response.HasStarted)
        {
            response.StatusCode = StatusCodes.Status503ServiceUnavailable;
        }

        if (result.Warning is null || response.Headers.ContainsKey(IncompleteAnswer.Header))
        {
            return result;
        }

        if (!response.HasStarted)
        {
            response.Headers[IncompleteAnswer.Header] = result.Warning;
            return result;
        }

        return format == AnswerFormat.Csv ? new(result.StatementId, [], IncompleteAnswer.Refusal) : result;
    }
}
