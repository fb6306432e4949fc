using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;

namespace Trefoil.Assertions.Service;

/// <summary>Every problem <c>code</c>, with its status and title. The names are public and must not change.</summary>
internal static class ProblemCodes
{
    public const string UnknownRoute = "unknown_route";
    public const string MethodNotAllowed = "method_not_allowed";
    public const string BatchTooLong = "batch_too_long";
    public const string Busy = "busy";
    public const string Starting = "starting";
    internal const string AssertionsOff = "assertions_off";

    /// <summary>The details of <see cref="AssertionsOff"/>.</summary>
    internal const string OffRemedy = "use another node, or start this one with assertions = true",
        OffWithoutStore = $"this node has stored no claims: {OffRemedy}";
    public const string Stopping = "stopping";
    public const string BadSessionToken = "bad_session_token";
    public const string NotCaughtUp = "not_caught_up";
    public const string TooFewCopies = "too_few_copies";
    public const string CopiesMissing = "copies_missing";
    public const string OwnersUnreachable = "owners_unreachable";
    public const string StaleRoute = "stale_route";
    public const string NotAgreed = "not_agreed";
    public const string ClockOff = "clock_off";
    public const string TooManyFeeds = "too_many_feeds";
    public const string NotOnOneNode = "not_on_one_node";
    public const string MalformedRequest = "malformed_request";
    public const string TooSlow = "request_too_slow";
    public const string Internal = "internal";
    internal const string DiskFull = "disk_full";
    internal const string NotActive = "not_active";
    internal const string UnknownKey = "unknown_key";
    internal const string KeysUnavailable = "keys_unavailable";
    internal const string Unauthenticated = "unauthenticated";
    internal const string Forbidden = "forbidden";
    internal const string OriginNotAllowed = "origin_not_allowed";
    internal const string TooManyLogins = "too_many_logins";
    internal const string RateLimited = "rate_limited";
    internal const string FeatureLevel = "feature_level";
    internal const string AlreadyLearning = "already_learning";
    internal const string CannotLearn = "cannot_learn";
    internal const string LearningTimedOut = "learning_timed_out";

    /// <summary>Codes of this layer alone, in the order of the documentation.</summary>
    private static readonly (string Code, int Status, string Title)[] Own =
    [
        (UnknownRoute, 404, "No route has this path."),
        (MethodNotAllowed, 405, "The route does not support this method."),
        (MalformedRequest, 400, "The HTTP request is malformed."),
        (TooSlow, 503, "The body arrived too slowly; nothing was stored."),
        (BatchTooLong, 413, "The batch has too many lines or bytes."),
        (Busy, 503, "The server is overloaded; nothing was stored. Retry."),
        (DiskFull, 503, "Too many disks are full; nothing was stored."),
        (NotActive, 503, "The cluster is a standby, sealed or partly restored; nothing was stored."),
        (Starting, 503, "The server is still recovering."),
        (AssertionsOff, 503, "Assertions are off on this node."),
        (Stopping, 503, "The server is shutting down; nothing was stored."),
        (BadSessionToken, 400, "The session token is invalid."),
        (NotCaughtUp, 503, "This node has not caught up with the session."),
        (TooFewCopies, 503, "Too few nodes are up for the requested copies; nothing was stored."),
        (CopiesMissing, 504, "The write is stored, but timed out waiting for the requested copies."),
        (OwnersUnreachable, 503, "No owner of the range has answered; the outcome of a write is unknown."),
        (StaleRoute, 421, "This node does not own the range."),
        (NotAgreed, 409, "The cluster did not agree on the change."),
        (ClockOff, 503, "The node's clock differs from those of the others; nothing was stored."),
        (TooManyFeeds, 503, "Too many feeds are open."),
        (NotOnOneNode, 501, "This route needs a cluster with assertion ranges."),
        (UnknownKey, 404, "The key does not exist."),
        (KeysUnavailable, 503, "The key's shard is unavailable."),
        (Internal, 500, "Internal error; see the server's log."),
        (Unauthenticated, 401, "Credentials are missing or wrong."),
        (Forbidden, 403, "The user lacks a right."),
        (OriginNotAllowed, 403, "The origin is not allowed."),
        (TooManyLogins, 429, "Too many logins have failed."),
        (RateLimited, 429, "Rate limit exceeded."),
        (FeatureLevel, 409, "The cluster's feature level is too low; nothing was stored."),
        (AlreadyLearning, 409, "This node is learning another model."),
        (CannotLearn, 422, "The claims give no model within the limits; nothing was stored."),
        (LearningTimedOut, 504, "Learning took longer than the request's timeout; nothing was stored."),
    ];

    /// <summary>Every code with status and title.</summary>
    public static IReadOnlyList<(string Code, int Status, string Title)> All { get; } =
    [
        .. InvalidCodes.All.Select(known => (known.Code, StatusOf(known.Code), known.Meaning)),
        .. RefusalCodes.All.Select(known => (known.Code, StatusOf(known.Code), known.Meaning)),
        .. Own,
    ];

    internal static (int Status, string Title) Of(string code)
    {
        foreach (var known in All)
        {
            if (known.Code == code)
            {
                return (known.Status, known.Title);
            }
        }

        throw new ArgumentException($"'{code}' is no code of a problem", nameof(code));
    }

    private static int StatusOf(string code) => code switch
    {
        InvalidCodes.BodyTooLarge => 413,
        InvalidCodes.SignatureUncheckable => 503,
        RefusalCodes.UnknownAssertion or RefusalCodes.NoModel => 404,
        RefusalCodes.Redacted => 410,
        RefusalCodes.NotTheAuthor or RefusalCodes.SignatureRequired => 403,
        RefusalCodes.Superseded => 409,
        RefusalCodes.TooManyClaims or RefusalCodes.TooManyVotes => 422,
        _ => 400,
    };
}
