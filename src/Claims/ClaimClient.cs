using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;

namespace Trefoil.Claims;

/// <summary>Writes and reads claims through any of several nodes, and reads its own writes. Thread-safe.</summary>
/// <remarks>Calls throw <see cref="ClaimException"/>, or an ArgumentException for a malformed claim.</remarks>
public sealed class ClaimClient : IDisposable
{
    private const int BatchLines = 1000;
    private const int BatchChars = 1 << 20;
    private const int SigningAttempts = 4;

    private const int DefaultPort = 18180;

    private readonly HttpClient _http;
    private readonly ClaimClientOptions _options;
    private readonly UpdateClock _clock = new(TimeProvider.System);

    /// <summary>Connects when it is first used.</summary>
    /// <param name="addresses">Nodes or gateways, such as <c>localhost:18180</c> or <c>https://a:18180</c>.</param>
    /// <param name="options">Null for the defaults.</param>
    public ClaimClient(IEnumerable<string> addresses, ClaimClientOptions? options = null)
    {
        List<Uri> urls = [.. addresses.Select(UrlOf)];
        _options = options ?? new();
        ArgumentOutOfRangeException.ThrowIfZero(urls.Count, nameof(addresses));
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(_options.Timeout, TimeSpan.Zero, nameof(options));
        if (_options is { User.Length: > 0, Password: null })
        {
            throw new ArgumentException("User needs a Password", nameof(options));
        }

        if (_options is { Quorum: true, Stale: true })
        {
            throw new ArgumentException("Quorum and Stale exclude each other", nameof(options));
        }

        var handler = _options.Handler ?? new SocketsHttpHandler { UseProxy = false, AllowAutoRedirect = false };
        _http = new(handler, disposeHandler: _options.Handler is null) { Timeout = Timeout.InfiniteTimeSpan };
        Link = new(_http, urls, TimeProvider.System)
        {
            AttemptTimeout = _options.Timeout / 3,
            Retries = NodeLink.Within(_options.Timeout, urls.Count),
            NeedsQuorum = _options.Quorum,
            AllowsStale = _options.Stale,
            Warned = _options.OnWarning ?? (static warning => Console.Error.WriteLine($"Trefoil.Claims: {warning}")),
            Login = _options.Password is not { } password ? null
                : new("Basic", Convert.ToBase64String(Encoding.UTF8.GetBytes($"{_options.User}:{password}"))),
        };
    }

    internal ClaimClient(HttpClient http, NodeLink link, SigningKey? key) =>
        (_http, Link, _options) = (http, link, new() { Key = key });

    /// <summary>Covers this client's writes. Give it to another client, which then reads them too.</summary>
    public string? Session { get => Link.Session.Token; set => Link.Session.Token = value; }

    internal NodeLink Link { get; }

    /// <summary>The public key that it signs with; null if it has none.</summary>
    internal string? Agent => _options.Key?.Agent;

    /// <summary>Stores a claim.</summary>
    public async Task<Receipt> PutAsync(Claim claim, CancellationToken cancellation = default)
    {
        var target = "/v1/assertions" + NodeLink.Query(("ack", _options.Ack));
        var stored = await CallAsync(target, Write(claim), cancellation).ConfigureAwait(false);
        return new(stored.Text("id")!, stored.Flag("created"), stored.Flag("retracted"))
        {
            Replaced = stored.Flag("replaced"),
        };
    }

    /// <summary>Stores a claim that replaces this agent's earlier ones about its subject and predicate. It needs a
    /// key, and warns if the claim is not valid now.</summary>
    public Task<Receipt> SetAsync(Claim claim, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(claim);
        if (DatedUpdate.IsOutOfPeriod(claim.ValidFrom, claim.ValidTo, Link.Time))
        {
            Link.Warned?.Invoke(DatedUpdate.Warning);
        }

        return _clock.SendAsync(Link.Session.Milliseconds, at => PutAsync(claim with { SetAt = at }, cancellation));
    }

    /// <summary>Stores claims in batches. If one is refused it throws, and others may be stored.</summary>
    public async Task<IReadOnlyList<Receipt>> PutAllAsync(
        IEnumerable<Claim> claims, CancellationToken cancellation = default)
    {
        var (receipts, batch) = (new List<Receipt>(), new StringBuilder());
        var target = "/v1/assertions:batch" + NodeLink.Query(("ack", _options.Ack));
        using var rest = claims.GetEnumerator();
        for (var more = rest.MoveNext(); more; batch.Clear())
        {
            for (var lines = 0; more && lines < BatchLines && batch.Length < BatchChars; lines++)
            {
                batch.Append(Write(rest.Current)).Append('\n');
                more = rest.MoveNext();
            }

            var body = new Payload(Encoding.UTF8.GetBytes(batch.ToString()), "application/x-ndjson");
            receipts.AddRange(
                await Link.SendAsync(target, body, lines => ReceiptsOf(lines, receipts.Count), cancellation)
                    .ConfigureAwait(false));
        }

        return receipts;
    }

    /// <summary>Reads a claim with its signature; null if it is unknown.</summary>
    public async Task<StoredClaim?> GetAsync(string id, CancellationToken cancellation = default)
    {
        try
        {
            return new(
                await CallAsync($"/v1/assertions/{Act.IdOf(id)}?state=true", null, cancellation).ConfigureAwait(false));
        }
        catch (ClaimException error) when (error.Code == "unknown_assertion")
        {
            return null;
        }
    }

    /// <summary>Resolves one subject and predicate; null if there is no claim.</summary>
    public async Task<Answer?> AskAsync(
        string subject, string predicate, string? lens = null, CancellationToken cancellation = default) =>
        await QueryAsync(new() { Subject = subject, Predicate = predicate, Lens = lens }, cancellation)
            .FirstOrDefaultAsync(cancellation).ConfigureAwait(false);

    /// <summary>Resolves each subject and predicate of a query, and fetches pages as they are needed.</summary>
    /// <remarks>If the node cannot resolve some of them, it throws after the last of the others.</remarks>
    public IAsyncEnumerable<Answer> QueryAsync(ClaimQuery query, CancellationToken cancellation = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        return ResolvedAsync(PagesAsync("/v1/query", query.Parameters, cancellation), cancellation);
    }

    /// <summary>The contested subjects and predicates under a prefix, the most conflicting first.</summary>
    public IAsyncEnumerable<Answer> ContestedAsync(
        string? prefix = null, string? predicate = null, CancellationToken cancellation = default) =>
        PagesAsync("/v1/contested", [("prefix", prefix), ("predicate", predicate)], cancellation);

    /// <summary>Votes on a claim, from -1 to 1. An agent's last vote counts.</summary>
    public Task VoteAsync(string id, double value, CancellationToken cancellation = default) =>
        ActAsync(Act.Vote(id, value), cancellation);

    /// <summary>Sets a claim's review state.</summary>
    public Task ReviewAsync(string id, string state, CancellationToken cancellation = default) =>
        ActAsync(Act.Review(id, state), cancellation);

    /// <summary>Retracts one of this agent's claims, for ever.</summary>
    public Task RetractAsync(string id, CancellationToken cancellation = default) =>
        ActAsync(Act.Retraction(id), cancellation);

    /// <summary>Follows the change feed. After a failover, recent events may come again.</summary>
    /// <param name="prefix">Only subjects under it.</param>
    /// <param name="position"><c>now</c>, <c>start</c>, or the position of the last event that was handled.</param>
    /// <param name="cancellation">Ends it.</param>
    public IAsyncEnumerable<FeedEvent> FollowAsync(
        string? prefix = null, string position = "now", CancellationToken cancellation = default) =>
        FeedFollower.FollowAsync(Link, prefix, position, cancellation);

    /// <inheritdoc/>
    public void Dispose() => _http.Dispose();

    /// <summary>An act that was signed before the stored one was accepted is signed again.</summary>
    internal async Task<JsonElement> ActAsync(Act act, CancellationToken cancellation)
    {
        for (var attempt = 1; ; attempt++)
        {
            var now = Math.Max(Link.Time.GetUtcNow().ToUnixTimeMilliseconds(), Link.Session.Milliseconds + 1);
            try
            {
                return await CallAsync(act.Route, act.Body(_options.Key, now), cancellation).ConfigureAwait(false);
            }
            catch (ClaimException error) when (error.Code == "superseded" && attempt < SigningAttempts)
            {
                await Task.Delay(TimeSpan.FromMilliseconds(100 * attempt), Link.Time, cancellation)
                    .ConfigureAwait(false);
            }
        }
    }

    internal Task<JsonElement> CallAsync(string target, string? body, CancellationToken cancellation) =>
        Link.SendAsync(target, body is null ? null : new(Encoding.UTF8.GetBytes(body)), Parse, cancellation);

    private static async IAsyncEnumerable<Answer> ResolvedAsync(
        IAsyncEnumerable<Answer> answers, [EnumeratorCancellation] CancellationToken cancellation)
    {
        ClaimException? first = null;
        await foreach (var answer in answers.WithCancellation(cancellation).ConfigureAwait(false))
        {
            if (ClaimException.Of(answer) is { } unresolved)
            {
                first ??= unresolved;
                continue;
            }

            yield return answer;
        }

        if (first is not null)
        {
            throw first;
        }
    }

    private static Uri UrlOf(string address)
    {
        var hasScheme = address.Contains("://", StringComparison.Ordinal);
        var isUrl = Uri.TryCreate(hasScheme ? address : $"http://{address}", UriKind.Absolute, out var url);
        if (!isUrl || url is not { Scheme: "http" or "https", UserInfo: "" })
        {
            throw new ArgumentException("an address must be a host or a URL without a login, such as localhost:18180");
        }

        var hasPort = address.LastIndexOf(':') > address.LastIndexOf(']');
        return hasScheme || hasPort ? url : new UriBuilder(url) { Port = DefaultPort }.Uri;
    }

    private static JsonElement Parse(byte[] json)
    {
        try
        {
            return JsonElement.Parse(json);
        }
        catch (JsonException)
        {
            throw ClaimException.Of(200, json, "the response is not JSON");
        }
    }

    /// <summary>A line that may succeed later has the whole batch retried.</summary>
    private static List<Receipt> ReceiptsOf(byte[] lines, int first) =>
    [
        .. Encoding.UTF8.GetString(lines).Split('\n', StringSplitOptions.RemoveEmptyEntries).Select((text, index) =>
        {
            var bytes = Encoding.UTF8.GetBytes(text);
            var line = Parse(bytes);
            var status = line.Find("status")?.GetInt32() ?? 200;
            return status < 300 && line.Text("id") is { } id
                ? new Receipt(id, status == 201, line.Flag("retracted")) { Replaced = line.Flag("replaced") }
                : throw ClaimException.Of(status, bytes, $"claims[{first + index}]");
        }),
    ];

    private string Write(Claim claim)
    {
        ArgumentNullException.ThrowIfNull(claim);
        var key = _options.Key;
        return ClaimJson.Write(key is not null && (claim.Agent ?? key.Agent) == key.Agent ? key.Sign(claim) : claim);
    }

    private async IAsyncEnumerable<Answer> PagesAsync(
        string route, (string, string?)[] parameters, [EnumeratorCancellation] CancellationToken cancellation)
    {
        string? cursor = null;
        do
        {
            var page = await CallAsync(route + NodeLink.Query([.. parameters, ("cursor", cursor)]), null, cancellation)
                .ConfigureAwait(false);
            foreach (var answer in page.List("answers", json => new Answer(json)))
            {
                yield return answer;
            }

            cursor = page.Text("next");
        }
        while (cursor is not null);
    }
}
