using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json;
using Microsoft.AspNetCore.Http;
using Trefoil.Assertions.Cluster;
using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Primitives;

namespace Trefoil.Assertions.Http;

/// <summary>One request and its answer.</summary>
internal sealed class Exchange(HttpContext context, RequestTarget target)
{
    private long _began = TimeProvider.System.GetTimestamp();
    private RequestBody? _body;

    private static readonly Invalid Moved = new(ProblemCodes.StaleRoute, "", "the range has moved: retry");
    private static readonly JsonWriterOptions Plain = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    public HttpContext Context => context;

    public RequestTarget Target => target;

    public CancellationToken Aborted => context.RequestAborted;

    /// <summary>The client; set before any handler runs.</summary>
    public RequestIdentity Identity { get; set; } = null!;

    /// <summary>Where a session is that has this answer; null before recovery.</summary>
    public Func<HybridTime>? Visible { get; init; }

    /// <summary>What all bodies together may take.</summary>
    public BodyBudget Bodies { get; init; } = new();

    public ApiLimits Limits { get; init; } = ApiLimits.Default;

    /// <summary>The cluster as it was when the request came.</summary>
    public ClusterMap Map { get; set; } = null!;

    /// <summary>What came with it from the node that passed it on; null: a client's own.</summary>
    public Passage? Passage { get; set; }

    /// <summary>Another node passed it on: it is answered here or not at all.</summary>
    public bool IsPassedOn => Passage is not null;

    /// <summary>Which subjects are answered for, where several nodes answer together; null: all.</summary>
    public SubjectRule? Only { get; set; }

    /// <summary>Another node, there as far as is known, where the session of a write has its earlier ones: so this one goes there too, where it can. Null: none.</summary>
    public ClusterPeer? Home { get; set; }

    /// <summary>The session token that the answer has instead of this node's, which would not cover what the client has seen; null: none.</summary>
    public string? KeptToken { get; set; }

    /// <summary>The answer has the client's own token: the node that it names is away, so that the next read compares with all others.</summary>
    public void KeepToken() => KeptToken = context.Request.Headers["X-Trefoil-Min-Hlc"];

    /// <summary>When its client stops waiting, after it came.</summary>
    public TimeSpan Within { get; init; } = RequestDeadline.ForReads;

    /// <summary>What is left of that; not below zero.</summary>
    public TimeSpan TimeLeft
    {
        get
        {
            var left = Within - TimeProvider.System.GetElapsedTime(_began);
            return left > TimeSpan.Zero ? left : TimeSpan.Zero;
        }
    }

    /// <summary>What stands in the path for {id} or {path}, undecoded.</summary>
    public string Variable { get; set; } = "";

    /// <summary>Sets the client. The time of its login counts only if the client has sent a timeout.</summary>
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

    /// <summary>The assertion that the path names.</summary>
    public Invalid? Id(out AssertionId id) => AssertionId.TryParse(Variable.AsSpan(), out id)
        ? null
        : new Invalid(RefusalCodes.BadId, "/id", $"an id must be {AssertionId.HexLength} hex digits; found {Variable.Length} characters, or invalid ones");

    /// <summary>Reads the body whole; null, with a problem answered, if it is longer than <paramref name="limit"/> bytes.</summary>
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
                await (isTooLong
                    ? RefuseAsync(TooLarge(limit, tooLong, "more"))
                    : RefuseAsync(ProblemCodes.Busy, "the memory for request bodies is exhausted (max_body_memory): "
                        + "nothing was stored, retry in a second"));
                return null;
            }

            if (read.IsCompleted)
            {
                return _body.Written;
            }
        }
    }

    /// <summary>The request is over: its body's memory is another's.</summary>
    public void End() => _body?.Release();

    /// <summary>Answers with a JSON object, whose members <paramref name="write"/> writes.</summary>
    public Task AnswerAsync(int status, Action<Utf8JsonWriter> write) => AnswerAsync(status, "application/json", write);

    /// <summary>Answers with a problem (RFC 9457) that has a stable code.</summary>
    public Task RefuseAsync(Invalid invalid) => RefuseAsync(invalid, _ => { });

    /// <summary>As <see cref="RefuseAsync(Invalid)"/>, about the whole request.</summary>
    public Task RefuseAsync(string code, string reason) => RefuseAsync(new Invalid(code, "", reason));

    /// <summary>Refuses what was passed on to a node that does not keep it, and tells the sender of the ranges that have changed.</summary>
    /// <remarks>The bounds of ranges are subjects, so only other nodes and admins are told.</remarks>
    public Task RefuseStaleAsync() => !Identity.IsForwarded && !Identity.User.IsAdmin ? RefuseAsync(Moved) : RefuseAsync(
        new Invalid(ProblemCodes.StaleRoute, "", $"this node ({Map.Self}) does not own the range at version {Map.RangesVersion}: reload /v1/cluster/ranges"),
        json => json.WriteString(RangeNews.Member, RangeNews.Write(Map, Passage!.RangesVersion)));

    private Task RefuseAsync(Invalid invalid, Action<Utf8JsonWriter> more)
    {
        var (status, title) = ProblemCodes.Of(invalid.Code);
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

    /// <summary>The members of a problem.</summary>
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

    /// <summary>Answers as another node did.</summary>
    public async Task PassOnAsync(PeerAnswer answer)
    {
        if (answer.IsStaleRoute && !Identity.User.IsAdmin)
        {
            await RefuseAsync(Moved);
            return;
        }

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
            context.Response.ContentLength = answer.Body.Length;
            await context.Response.BodyWriter.WriteAsync(answer.Body, Aborted);
        }
    }

    /// <summary>What this node alone would answer, with some of its subjects.</summary>
    /// <param name="route">The route that is asked.</param>
    /// <param name="only">Which subjects.</param>
    /// <param name="instead">Another target than the client's; null: the same.</param>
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
            Limits = Limits,
            Within = TimeLeft,
            Map = Map,
            Only = only,
            Variable = Variable,
        });
        await inner.Response.BodyWriter.FlushAsync(Aborted);
        return new PeerAnswer(inner.Response.StatusCode, [.. inner.Response.Headers.Select(header => KeyValuePair.Create(header.Key, header.Value.ToString()))], body.ToArray());
    }

    /// <summary>Answers with bytes of a type.</summary>
    public async Task AnswerAsync(int status, string type, ReadOnlyMemory<byte> bytes)
    {
        WriteToken();
        context.Response.StatusCode = status;
        context.Response.ContentType = type;
        context.Response.ContentLength = bytes.Length;
        await context.Response.BodyWriter.WriteAsync(bytes, Aborted);
    }

    /// <summary>Sets the session token: at the end, so that it covers what this request has written.</summary>
    public void WriteToken()
    {
        if (Visible is not null)
        {
            context.Response.Headers["X-Trefoil-Hlc"] = KeptToken ?? SessionToken.Write(Visible());
        }
    }

    /// <summary>A writer of JSON as all answers are written.</summary>
    public static Utf8JsonWriter Json(IBufferWriter<byte> buffer) => new(buffer, Plain);

    private Task AnswerAsync(int status, string type, Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>(512);
        using (var json = Json(buffer))
        {
            json.WriteStartObject();
            write(json);
            json.WriteEndObject();
        }

        buffer.Write("\n"u8);
        return AnswerAsync(status, type, buffer.WrittenMemory);
    }

    private static Invalid TooLarge(int limit, string code, string found) =>
        new(code, "", $"the body has {found} bytes, at most {limit} are allowed"
            + (code == ProblemCodes.BatchTooLong ? " (max_batch_size)" : ""));
}
