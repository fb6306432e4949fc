using Microsoft.AspNetCore.Http;
using Trefoil.Http;
using Trefoil.TimeSeries.Prometheus;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;

namespace Trefoil.TimeSeries.Http;

/// <summary>Answers Prometheus' remote read, on a thread of <see cref="QueryRoute"/>.</summary>
internal static class RemoteReadRoute
{
    public const string Path = "/api/v1/prom/read";

    public static async Task<Refusal?> AnswerAsync(
        HttpContext context, QueryEngine engine, WriteBody body, CancellationToken stop)
    {
        var (parameters, response) = (context.Request.Query, context.Response);
        var (database, policyName) = (parameters["db"].ToString(), parameters["rp"].ToString());
        if (database.Length == 0)
        {
            return new(StatusCodes.Status400BadRequest, "database is required");
        }

        if (ReadConsistency.Read(new(parameters, null), out var rule) is { } invalid)
        {
            return invalid;
        }

        IReadOnlyList<SeriesSelection> selections;
        try
        {
            selections = SeriesSelection.Parse(body.Text);
        }
        catch (InvalidDataException error)
        {
            return new(StatusCodes.Status400BadRequest, "invalid remote read request: " + error.Message);
        }

        Refusal? missing = null;
        async Task ReadAsync(IPoints points, Budget budget, Func<string?> warning)
        {
            var found = points.Find(database);
            if (found?.Find(policyName) is not { } policy)
            {
                missing = found is null ? Refusal.NoDatabase(database) : Refusal.NoPolicy(policyName);
                return;
            }

            var results = selections.Select(new SampleReader(points, policy, budget).Read).ToList();
            (response.ContentType, response.Headers.ContentEncoding) = ("application/x-protobuf", "snappy");
            response.Headers[IncompleteAnswer.Header] = warning();
            await ReadAnswerWriter.WriteAsync(results, response.BodyWriter, budget.Stop);
        }

        var request = new QueryRequest
        {
            Database = database,
            IsLocal = parameters["local"] == "true",
            Rule = rule,
            Text = "remote read " + string.Join("; ", selections),
        };
        if (!await engine.Lookup.AwaitAsync(database, policyName) && !request.IsLocal)
        {
            return new(StatusCodes.Status503ServiceUnavailable, SchemaLookup.Unconfirmed);
        }

        if (await engine.ReadAsync(request, ReadAsync, stop) is not { } failure)
        {
            return missing;
        }

        // After a 503 a gateway would run a killed query again. Thrown, so that the pipeline breaks off an answer
        // that has begun.
        throw new BadHttpRequestException(
            failure.Message,
            failure.IsUnconfirmed ? StatusCodes.Status503ServiceUnavailable : StatusCodes.Status422UnprocessableEntity);
    }
}
