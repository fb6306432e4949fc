using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Query;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Questions: <c>/query</c> with InfluxQL in <c>q</c>, by GET or POST, or with a question in JSON (<see cref="JsonQuery"/>).</summary>
/// <param name="service">Answers them.</param>
/// <param name="stopping">The port is closing.</param>
internal sealed class QueryRoute(TimeSeriesService service, CancellationToken stopping) : IDisposable
{
    /// <summary>Queries that compute at once, each on a thread; the others wait in line. Writes need threads too.</summary>
    public const int MaxAtOnce = 32;

    private const int ChunkRows = 10_000; // InfluxDB's default
    private const int MaxBodyBytes = 4 << 20;
    private static readonly FormOptions Forms = new() { BufferBodyLengthLimit = MaxBodyBytes, ValueLengthLimit = MaxBodyBytes, MultipartBodyLengthLimit = MaxBodyBytes };
    private readonly SemaphoreSlim _places = new(MaxAtOnce);
    private readonly QueryThreads _threads = new();

    /// <inheritdoc/>
    public void Dispose() => _places.Dispose();

    /// <summary>Answers; or gives the refusal, if the question cannot be read.</summary>
    public async Task<Refusal?> AnswerAsync(HttpContext context)
    {
        var parameters = await ParametersAsync(context.Request, context.RequestAborted);
        var (statements, text, refusal) = parameters.Json is { } json ? Read(json) : Read(parameters);
        if (refusal is not null)
        {
            return refusal;
        }

        var epoch = parameters["epoch"] is { Length: > 0 } name ? TimePrecisions.Find(name) : null;
        if (epoch is null && parameters["epoch"].Length > 0)
        {
            return Bad($"invalid epoch \"{parameters["epoch"]}\": it is {TimePrecisions.Names}");
        }

        var isChunked = parameters["chunked"] == "true";
        var request = new QueryRequest
        {
            Database = parameters["db"],
            Policy = parameters["rp"],
            ChunkRows = !isChunked ? 0 : int.TryParse(parameters["chunk_size"], out var rows) && rows > 0 ? rows : ChunkRows,
            IsLocal = parameters["local"] == "true",
            Text = text,
        };

        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        await _places.WaitAsync(ended.Token);
        try
        {
            context.Response.ContentType = "application/json";
            using var writer = new ResultWriter(context.Response.BodyWriter, epoch, isChunked, isPretty: parameters["pretty"] == "true");

            // A thread of its own: a few long queries would take all that the pool has, and writes would wait for them.
            await _threads.RunAsync(() => RunAsync(statements, request, writer, ended.Token));
            return null;
        }
        finally
        {
            _places.Release();
        }
    }

    private async Task RunAsync(IReadOnlyList<Statement> statements, QueryRequest request, ResultWriter writer, CancellationToken cancellation)
    {
        await foreach (var result in service.Queries.RunAsync(statements, request, cancellation))
        {
            await writer.WriteAsync(result, cancellation);
        }

        await writer.CompleteAsync(cancellation);
    }

    private static (IReadOnlyList<Statement> Statements, string Text, Refusal? Refusal) Read(QueryParameters parameters)
    {
        var text = parameters["q"];
        if (text.Trim().Length == 0)
        {
            return ([], "", Bad("missing required parameter \"q\""));
        }

        if (!QueryParameters.TryReadBound(parameters["params"], out var bound))
        {
            return ([], "", Bad("error parsing query parameters: params is a JSON object of numbers, texts and booleans"));
        }

        return Parse(text, bound);
    }

    private static (IReadOnlyList<Statement> Statements, string Text, Refusal? Refusal) Read(ReadOnlyMemory<byte> json) =>
        JsonQuery.TryTranslate(json, out var text) is { } problem ? ([], "", Bad("error parsing query: " + problem)) : Parse(text, bound: null);

    private static (IReadOnlyList<Statement> Statements, string Text, Refusal? Refusal) Parse(string text, IReadOnlyDictionary<string, object>? bound) =>
        ParsedQuery.Parse(text, bound) switch
        {
            ParsedQuery.Parsed parsed => (parsed.Statements, text, null),
            var failed => ([], "", Bad("error parsing query: " + ((ParsedQuery.Failed)failed).Error)),
        };

    private static async Task<QueryParameters> ParametersAsync(HttpRequest request, CancellationToken cancellation)
    {
        // Python's client says that it sends JSON, sends nothing, and has its query in the address.
        if (request.HasJsonContentType() && !request.Query.ContainsKey("q"))
        {
            var body = new MemoryStream();
            var buffer = new byte[4096];
            for (int read; (read = await request.Body.ReadAsync(buffer, cancellation)) > 0;)
            {
                if (body.Length + read > MaxBodyBytes)
                {
                    throw new BadHttpRequestException($"a query has at most {MaxBodyBytes} bytes", StatusCodes.Status413PayloadTooLarge);
                }

                body.Write(buffer, 0, read);
            }

            return new QueryParameters(request.Query, null) { Json = body.ToArray() };
        }

        try
        {
            return new QueryParameters(request.Query, request.HasFormContentType ? await request.ReadFormAsync(Forms, cancellation) : null);
        }
        catch (InvalidDataException error)
        {
            throw new BadHttpRequestException(error.Message, StatusCodes.Status400BadRequest);
        }
    }

    private static Refusal Bad(string error) => new(StatusCodes.Status400BadRequest, error);
}
