using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Service;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>Whether a read whose owners have failed is run again, instead of being refused.</summary>
internal enum Retry
{
    Never,
    Allowed,

    /// <summary>Its refusal was held back, and nothing has been sent.</summary>
    Wanted,
}

/// <summary>One HTTP request and its response.</summary>
internal sealed class Exchange(HttpContext context, RequestTarget target)
{
    public const string SessionHeader = "X-Trefoil-Min-Hlc";

    /// <summary>The server copies what it is given to send, so a long answer is given in pieces.</summary>
    private const int SendBytes = 64 << 10;

    private long _began = TimeProvider.System.GetTimestamp();
    private RequestBody? _body;

    private static readonly Invalid Moved = new(ProblemCodes.StaleRoute, "", "the range has moved: retry");
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public HttpContext Context => context;

    public RequestTarget Target => target;

    public CancellationToken Aborted => context.RequestAborted;

    /// <summary>The client; set before any handler runs.</summary>
    public RequestIdentity Identity { get; set; } = null!;

    /// <summary>Gets the session position that this response represents; null before recovery.</summary>
    public Func<HybridTime>? Visible { get; init; }

    /// <summary>The memory budget shared by all request bodies.</summary>
    public MemoryShare Bodies { get; init; } = new(HttpLimits.DefaultBodyMemory);

    /// <summary>Counts the claims that it reads, and its answer.</summary>
    public RequestMemory Memory { get; init; } = new(new(long.MaxValue));

    public ApiLimits Limits { get; init; } = ApiLimits.Default;

    /// <summary>The limits of a read that keeps its claims until it answers.</summary>
    public EngineLimits Reads => Limits.Reads with { Hold = Memory.Hold };

    /// <summary>The cluster map as of the request's arrival.</summary>
    public ClusterMap Map { get; set; } = null!;

    /// <summary>Whether the client wants an error, or an answer that may miss acknowledged claims.</summary>
    public ReadRule Rule { get; set; }

    /// <summary>The only subject that the request reads; null if it may read any.</summary>
    public Utf8Text? Subject { get; set; }

    public Retry Retry { get; set; }

    /// <summary>The forwarding context; null if the request came directly from a client.</summary>
    public Passage? Passage { get; set; }

    /// <summary>Whether another node forwarded the request. If so, it is never forwarded again.</summary>
    public bool IsPassedOn => Passage is not null;

    /// <summary>The subjects that this node covers in a scatter-gather query; null for all.</summary>
    public SubjectRule? Only { get; set; }

    /// <summary>The live peer with this session's earlier writes, preferred for this write too; null if none.</summary>
    public ClusterPeer? Home { get; set; }

    /// <summary>The client's token, if whoever answers must first have all writes that were acknowledged.</summary>
    public string? BarrierToken { get; set; }

    /// <summary>A session token to return when this node's would not cover what the client has seen, or null.</summary>
    public string? KeptToken { get; set; }

    /// <summary>Returns the client's own token. Its node is unreachable, so the next read repairs first.</summary>
    public void KeepToken() => KeptToken = context.Request.Headers[SessionHeader];

    /// <summary>The client's timeout, measured from the request's arrival.</summary>
    public TimeSpan Within { get; init; } = RequestDeadline.ForReads;

    /// <summary>The time left until that timeout; never negative.</summary>
    public TimeSpan TimeLeft
    {
        get
        {
            var left = Within - TimeProvider.System.GetElapsedTime(_began);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>The undecoded value of {id} or {path} in the path.</summary>
    public string Variable { get; set; } = "";

    /// <summary>Sets the client. Login time counts toward the deadline only if the client sent a timeout.</summary>
    public void Admit(RequestIdentity identity)
    {
        Identity = identity;
        if (!context.Request.Headers.ContainsKey(PeerHttp.TimeoutHeader))
        {
            _began = TimeProvider.System.GetTimestamp();
        }
    }

    /// <summary>The value of a query parameter; null if it is not given.</summary>
    public Utf8Text? Parameter(string name)
    {
        foreach (var (known, value) in target.Parameters)
        {
            if (known == name)
            {
                return value;
            }
        }

        return null;
    }

    /// <summary>Parses the assertion id in the path.</summary>
    public Invalid? Id(out AssertionId id) => AssertionId.TryParse(Variable.AsSpan(), out id)
        ? null
        : new Invalid(RefusalCodes.BadId, "/id", $"an id must be {AssertionId.HexLength} hex digits; found {Variable.Length} characters, or invalid ones");

    /// <summary>Reads the whole body. Over <paramref name="limit"/> bytes, sends a problem and returns null.</summary>
    public async Task<ReadOnlyMemory<byte>?> BodyAsync(int limit, string tooLong)
    {
        var announced = context.Request.ContentLength ?? 0;
        if (announced > limit)
        {
            await RefuseAsync(TooLarge(limit, tooLong, $"{announced}"));
            return null;
        }

        _body = new RequestBody(Bodies, announced > 0 ? (int)announced : limit);
        while (true)
        {
            var read = await context.Request.BodyReader.ReadAsync(Aborted);
            var isTooLong = _body.Length + read.Buffer.Length > limit;
            var fits = !isTooLong && _body.TryAppend(read.Buffer);
            context.Request.BodyReader.AdvanceTo(read.Buffer.End);
            if (!fits)
            {
                await (isTooLong ? RefuseAsync(TooLarge(limit, tooLong, "more"))
                    : _body.NeverFits ? RefuseAsync(new Invalid(tooLong, "", WorkingMemory.NeverFits))
                    : RefuseAsync(ProblemCodes.Busy, "the memory for request bodies is exhausted (max_body_memory, or "
                        + "the heap limit): nothing was stored, retry in a second"));
                return null;
            }

            if (read.IsCompleted)
            {
                return _body.Written;
            }
        }
    }

    /// <summary>Ends the request and releases its memory.</summary>
    public void End()
    {
        _body?.Release();
        Memory.Release();
    }

    public Task AnswerAsync(int status, Action<Utf8JsonWriter> write) => AnswerAsync(status, "application/json", write);

    /// <summary>Answers with a problem (RFC 9457) that has a stable code.</summary>
    public Task RefuseAsync(Invalid invalid) => RefuseAsync(invalid, _ => { });

    /// <summary>As <see cref="RefuseAsync(Invalid)"/>, about the whole request.</summary>
    public Task RefuseAsync(string code, string reason) => RefuseAsync(new Invalid(code, "", reason));

    /// <summary>Refuses a request forwarded to a non-owner, and returns the changed ranges to the sender.</summary>
    /// <remarks>Range bounds are subjects, so only other nodes and admins receive them.</remarks>
    public Task RefuseStaleAsync() =>
        !Identity.IsForwarded && !Identity.User.IsAdmin ? RefuseAsync(Moved) : RefuseAsync(
        new Invalid(ProblemCodes.StaleRoute, "", $"this node ({Map.Self}) does not own the range at version {Map.RangesVersion}: reload /v1/cluster/ranges"),
        json => json.WriteString(RangeNews.Member, RangeNews.Write(Map, Passage!.RangesVersion)));

    private Task RefuseAsync(Invalid invalid, Action<Utf8JsonWriter> more)
    {
        var (status, title) = ProblemCodes.Of(invalid.Code);
        if (invalid.Code == ProblemCodes.OwnersUnreachable && HoldsBack())
        {
            return Task.CompletedTask;
        }

        context.Response.Headers.CacheControl = "no-store";
        if (status == StatusCodes.Status503ServiceUnavailable)
        {
            context.Response.Headers.RetryAfter = "1";
        }

        return AnswerAsync(status, "application/problem+json", json =>
        {
            WriteProblem(json, invalid, status, title);
            more(json);
        });
    }

    public static void WriteProblem(Utf8JsonWriter json, Invalid invalid, int status, string title)
    {
        json.WriteString("type", "urn:trefoil:problem:" + invalid.Code);
        json.WriteString("title", title);
        json.WriteNumber("status", status);
        json.WriteString("code", invalid.Code);
        if (invalid.Field.Length > 0)
        {
            json.WriteString("field", invalid.Field);
        }

        json.WriteString("detail", invalid.Reason);
    }

    /// <summary>Relays another node's response.</summary>
    public async Task PassOnAsync(PeerAnswer answer)
    {
        if (answer is { IsStaleRoute: true } or { Status: StatusCodes.Status503ServiceUnavailable } && HoldsBack())
        {
            return;
        }

        if (answer.IsStaleRoute && !Identity.User.IsAdmin)
        {
            await RefuseAsync(Moved);
            return;
        }

        Memory.Hold(answer.Body.Length);
        context.Response.StatusCode = answer.Status;
        foreach (var (name, value) in answer.Headers)
        {
            context.Response.Headers[name] = value;
        }

        if (KeptToken is not null)
        {
            WriteToken();
        }

        if (answer.Status != StatusCodes.Status304NotModified)
        {
            await WriteAsync(answer.Body);
        }
    }

    /// <summary>Runs a route locally on the subjects that <paramref name="only"/> selects, and returns the response.
    /// <paramref name="instead"/>, if not null, replaces the client's request target.</summary>
    public async Task<PeerAnswer> AnswerHereAsync(Route route, SubjectRule only, RequestTarget? instead = null)
    {
        var (inner, body) = (new DefaultHttpContext { RequestAborted = Aborted }, new MemoryStream());
        inner.Request.Method = HttpMethods.Get;
        inner.Response.Body = body;
        await route.Handle(new Exchange(inner, instead ?? target)
        {
            Identity = Identity,
            Visible = Visible,
            Bodies = Bodies,
            Memory = Memory,
            Limits = Limits,
            Within = TimeLeft,
            Map = Map,
            Only = only,
            Variable = instead is not null && route.Matches(instead.Path, out var variable) ? variable : Variable,
        });
        await inner.Response.BodyWriter.FlushAsync(Aborted);
        Memory.Hold(body.Capacity);
        return new PeerAnswer(inner.Response.StatusCode, [.. inner.Response.Headers.Select(header => KeyValuePair.Create(header.Key, header.Value.ToString()))], body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    public Task AnswerAsync(int status, string type, ReadOnlyMemory<byte> bytes)
    {
        Memory.Hold(bytes.Length);
        return SendAsync(status, type, bytes);
    }

    /// <summary>Sets the session token. Called last, so that the token covers this request's writes.</summary>
    public void WriteToken()
    {
        if (Visible is not null)
        {
            context.Response.Headers["X-Trefoil-Hlc"] = KeptToken ?? SessionToken.Write(Visible());
        }
    }

    /// <summary>Creates a JSON writer with the options that all responses use.</summary>
    public static Utf8JsonWriter Json(IBufferWriter<byte> buffer) => new(buffer, Plain);

    private Task AnswerAsync(int status, string type, Action<Utf8JsonWriter> write)
    {
        var buffer = new RequestMemory.Buffer(Memory);
        using (var json = Json(buffer))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        buffer.Write("\n"u8);
        return SendAsync(status, type, buffer.Written);
    }

    private async Task SendAsync(int status, string type, ReadOnlyMemory<byte> bytes)
    {
        WriteToken();
        context.Response.StatusCode = status;
        context.Response.ContentType = type;
        await WriteAsync(bytes);
    }

    private async ValueTask WriteAsync(ReadOnlyMemory<byte> body)
    {
        body = MarkedAnswer.Of(context.Response, body);
        context.Response.ContentLength = body.Length;
        for (; body.Length > SendBytes; body = body[SendBytes..])
        {
            await context.Response.BodyWriter.WriteAsync(body[..SendBytes], Aborted);
        }

        await context.Response.BodyWriter.WriteAsync(body, Aborted);
    }

    private bool HoldsBack()
    {
        Retry = Retry == Retry.Allowed && TimeLeft > TimeSpan.Zero ? Retry.Wanted : Retry.Never;
        return Retry == Retry.Wanted;
    }

    private static Invalid TooLarge(int limit, string code, string found) =>
        new(code, "", $"the body has {found} bytes, at most {limit} are allowed"
            + (code == ProblemCodes.BatchTooLong ? " (max_batch_size)" : ""));
}
