using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.TimeSeries.Query;

namespace Trefoil.TimeSeries.Http;

/// <summary>The parameter that asks for a complete answer, and the header that marks one that may not be.</summary>
internal static class ReadConsistency
{
    /// <summary>Checks the values of the parameters <c>quorum</c> and <c>local</c>.</summary>
    public static Refusal? Check(string quorum, string local) => (quorum, local) switch
    {
        ("true", "true") => new(StatusCodes.Status400BadRequest, "quorum=true and local=true exclude each other"),
        ("" or "true" or "false", _) => null,
        _ => new(StatusCodes.Status400BadRequest, $"invalid quorum \"{quorum}\": it is true or false"),
    };

    /// <summary>
    /// Sets the header for a marked result. CSV has no other place for it, so there it may be too late.
    /// </summary>
    public static QueryResult Mark(HttpResponse response, QueryResult result, AnswerFormat format)
    {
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
