using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Trefoil.Http;
using Trefoil.Security;
using Trefoil.Storage.Files;
using Trefoil.TimeSeries.InfluxQl;
using Trefoil.TimeSeries.Prometheus;
using Trefoil.TimeSeries.Query;
using Trefoil.TimeSeries.Service;
using Trefoil.Wire.LineProtocol;

namespace Trefoil.TimeSeries.Http;

/// <summary>Serves <c>/query</c>: InfluxQL in <c>q</c> by GET or POST, or a <see cref="JsonQuery"/>. At most
/// <paramref name="maxAtOnce"/> queries run at once. <paramref name="stopping"/> fires when the port closes.</summary>
internal sealed class QueryRoute(TimeSeriesService service, int maxAtOnce, CancellationToken stopping) : IDisposable
{
    /// <summary>For one of the places. Dashboards commonly give up after 30 seconds.</summary>
    internal static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    internal static readonly Refusal Overloaded = new(
        StatusCodes.Status503ServiceUnavailable,
        "too many queries are running (max_concurrent_queries): nothing was executed, try again");

    private const int ChunkRows = 10_000; // InfluxDB's default
    private const int MaxBodyBytes = 4 << 20;
    private const int MaxFormBytes = 3 * MaxBodyBytes; // q, params, and the rest
    private const int GuessedBodyBytes = 256 << 10;
    private const int MaxControlLength = 400;
    private const int BytesPerCharacter = 20; // of a query, with its syntax tree
    private const int BytesPerMessageByte = 60; // of a remote read, once parsed
    private const string TooManyLong = "too many long queries are running or waiting: try again";
    private static readonly FormOptions Forms = new() { BufferBodyLengthLimit = MaxBodyBytes, ValueLengthLimit = MaxBodyBytes, MultipartBodyLengthLimit = MaxBodyBytes };
    private static readonly string[] PassingErrors =
        ["repeat it later", "when it is active", "try again", "shutting down"];

    private readonly SemaphoreSlim _places = new(maxAtOnce);
    private readonly SemaphoreSlim _controlPlaces = new(2);
    private readonly DedicatedThreads _threads = new("query", WorkPriority.Request);
    private readonly MemoryShare _texts = service.Host.Memory.ForQueries(HttpLimits.DefaultBodyMemory);

    public void Dispose()
    {
        _places.Dispose();
        _controlPlaces.Dispose();
    }

    /// <summary>Runs the query, or returns a refusal if it cannot be parsed.</summary>
    public async Task<Refusal?> AnswerAsync(HttpContext context, RequestIdentity identity)
    {
        var held = 0L;
        void Hold(long length)
        {
            _texts.Return(held);
            held = _texts.TryTake(length * BytesPerCharacter) ? length * BytesPerCharacter : 0;
            if (held == 0 && length > 0)
            {
                throw new BadHttpRequestException(TooManyLong, StatusCodes.Status503ServiceUnavailable);
            }
        }

        try
        {
            var hasBody = context.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody == true;
            Hold(Math.Min(context.Request.ContentLength ?? (hasBody ? GuessedBodyBytes : 0), MaxFormBytes) / 4);
            var parameters = await ParametersAsync(context.Request, context.RequestAborted);
            Hold(parameters.Json?.Length ?? parameters["q"].Length + parameters["params"].Length);
            var places = identity.User.IsAdmin && IsControl(parameters) ? _controlPlaces : _places;
            return await InPlaceAsync(context, stop => RunAsync(context, identity, parameters, stop), places);
        }
        finally
        {
            _texts.Return(held);
        }
    }

    /// <summary>Serves a Prometheus remote read, which counts towards the limit on concurrent queries.</summary>
    public async Task<Refusal?> ReadSamplesAsync(HttpContext context)
    {
        using var body = new WriteBody(_texts, SeriesSelection.MaxRequestBytes);
        if (await body.ReadSnappyAsync(context.Request, context.RequestAborted) is { } unread)
        {
            return unread.Status == StatusCodes.Status413PayloadTooLarge
                ? unread with { Error = $"a remote read has at most {SeriesSelection.MaxRequestBytes} bytes unpacked" }
                : unread;
        }

        var held = (long)BytesPerMessageByte * body.Text.Length;
        if (!_texts.TryTake(held))
        {
            return new(StatusCodes.Status503ServiceUnavailable, TooManyLong);
        }

        try
        {
            return await InPlaceAsync(
                context, stop => RemoteReadRoute.AnswerAsync(context, service.Queries, body, stop));
        }
        finally
        {
            _texts.Return(held);
        }
    }

    /// <summary>Runs a statement for another route, with the rights and the audit that it has here.</summary>
    public async Task<Refusal?> ChangeAsync(
        HttpContext context, RequestIdentity identity, Statement statement, string database)
    {
        return StatementRights.Check(identity, [statement], database) ?? await InPlaceAsync(context, async stop =>
        {
            var request = new QueryRequest { Database = database, Text = StatementRights.NameOf(statement) };
            var result = await service.Queries.RunAsync([statement], request, stop).SingleAsync(stop);
            return result.Error is { } error ? new Refusal(StatusOf(error), error) : null;
        });
    }

    /// <summary>A statement's error is only a text. Its ending tells whether the obstacle will pass.</summary>
    private static int StatusOf(string error) =>
        Array.Exists(PassingErrors, ending => error.EndsWith(ending, StringComparison.Ordinal))
            ? StatusCodes.Status503ServiceUnavailable
            : StatusCodes.Status400BadRequest;

    /// <summary>SHOW QUERIES and KILL QUERY must not queue behind the queries that they manage.</summary>
    /// <remarks>This runs on the thread pool, so it parses only short texts without patterns.</remarks>
    private static bool IsControl(QueryParameters parameters) =>
        parameters.Json is null && parameters["q"] is { Length: <= MaxControlLength } text
        && text.Contains("QUER", StringComparison.OrdinalIgnoreCase) && !text.Contains('/', StringComparison.Ordinal)
        && ParsedQuery.Parse(text) is ParsedQuery.Parsed parsed
        && parsed.Statements.All(statement => statement is Statement.ShowQueries or Statement.KillQuery);

    private async Task<Refusal?> InPlaceAsync(
        HttpContext context, Func<CancellationToken, Task<Refusal?>> run, SemaphoreSlim? places = null)
    {
        places ??= _places;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stopping);
        if (!places.Wait(0, ended.Token) && !await TryEnterAsync(places, ended.Token))
        {
            return Overloaded;
        }

        try
        {
            // Use a dedicated thread: a few long queries would exhaust the thread pool and stall writes.
            return await _threads.RunAsync(() => run(ended.Token));
        }
        finally
        {
            places.Release();
        }
    }

    private async Task<bool> TryEnterAsync(SemaphoreSlim places, CancellationToken ended)
    {
        using var patience = new CancellationTokenSource(LongestWait, service.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ended, patience.Token);
        try
        {
            await places.WaitAsync(either.Token);
            return true;
        }
        catch (OperationCanceledException) when (!ended.IsCancellationRequested)
        {
            return false;
        }
    }

    private async Task<Refusal?> RunAsync(
        HttpContext context, RequestIdentity identity, QueryParameters parameters, CancellationToken stop)
    {
        var (statements, text, refusal) = parameters.Json is { } json ? Read(json) : Read(parameters);
        var contradiction = ReadConsistency.Read(parameters, out var rule);
        if ((refusal ?? contradiction) is { } invalid)
        {
            return invalid;
        }

        var epoch = parameters["epoch"] is { Length: > 0 } name ? TimePrecisions.Find(name) : null;
        if (epoch is null && parameters["epoch"].Length > 0)
        {
            return Bad($"invalid epoch \"{parameters["epoch"]}\": it is {TimePrecisions.Names}");
        }

        var database = parameters["db"];
        if (StatementRights.Check(identity, statements, database) is { } forbidden)
        {
            return forbidden;
        }

        statements = [.. statements.Select(statement => StatementRights.Limited(statement, identity.User))];
        var isChunked = parameters["chunked"] == "true";
        var format = AnswerFormats.Of(context.Request, isChunked);
        var request = new QueryRequest
        {
            Database = database,
            Policy = parameters["rp"],
            ChunkRows = !isChunked ? 0 : int.TryParse(parameters["chunk_size"], out var rows) && rows > 0 ? rows : ChunkRows,
            IsStreamed = format != AnswerFormat.MessagePack,
            IsLocal = parameters["local"] == "true",
            Rule = rule,
            Text = StatementRights.Shown(statements, text),
            ShowsDatabase = database =>
                identity.User.MayOnDatabase(Rights.Read, database)
                    || identity.User.MayOnDatabase(Rights.Write, database),
            Users = new UserStatements(identity.Access, service.Store).RunAsync,
        };
        return await WriteAsync(context, statements, request, format, epoch, parameters["pretty"] == "true", stop);
    }

    private async Task<Refusal?> WriteAsync(
        HttpContext context, IReadOnlyList<Statement> statements, QueryRequest request, AnswerFormat format,
        TimePrecision? epoch, bool isPretty, CancellationToken stop)
    {
        var (response, isChunked, isFirst) = (context.Response, request.ChunkRows > 0, true);
        using var gzip = AnswerFormats.AcceptsGzip(context.Request) ? new GzipPipe(response.BodyWriter) : null;
        (response.ContentType, response.Headers.ContentEncoding) = (format.ContentType(), gzip is null ? null : "gzip");
        response.Headers.Append("Vary", "Accept, Accept-Encoding");
        var to = gzip ?? response.BodyWriter;
        IResultWriter writer = format switch
        {
            AnswerFormat.Csv => new CsvResultWriter(to, epoch, isChunked),
            AnswerFormat.MessagePack => new MessagePackResultWriter(to, epoch, isChunked, statements.Count),
            _ => new ResultWriter(to, epoch, isChunked, isPretty),
        };
        using var owned = writer as IDisposable;
        await foreach (var result in service.Queries.RunAsync(statements, request, stop))
        {
            if (isFirst && result.IsUnconfirmed)
            {
                return new(StatusCodes.Status503ServiceUnavailable, result.Error!);
            }

            isFirst = false;
            await writer.WriteAsync(ReadConsistency.Mark(response, result, format), stop);
        }

        await writer.CompleteAsync(stop);
        gzip?.Complete();
        return null;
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
            var failed => ([], "", Bad(
                $"error parsing query: {((ParsedQuery.Failed)failed).Error}{OtherLanguages.HintFor(text)}")),
        };

    private static async Task<QueryParameters> ParametersAsync(HttpRequest request, CancellationToken cancellation)
    {
        // // The Python client declares JSON, sends no body, and puts the query in the URL.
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
            request.HttpContext.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize =
                MaxFormBytes;
            return new QueryParameters(request.Query, request.HasFormContentType ? await request.ReadFormAsync(Forms, cancellation) : null);
        }
        catch (InvalidDataException error)
        {
            throw new BadHttpRequestException(error.Message, StatusCodes.Status400BadRequest);
        }
    }

    private static Refusal Bad(string error) => new(StatusCodes.Status400BadRequest, error);
}
