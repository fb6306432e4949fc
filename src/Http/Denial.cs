namespace Trefoil.Http;

internal enum DenialKind
{
    Unauthenticated,
    Forbidden,
    ForeignOrigin,

    /// <summary>A write of points under an unknown host name. The collector must keep it until that is allowed.</summary>
    ForeignHostOfPoints,
    TooManyLogins,
    RateLimited,

    /// <summary>A gateway has found no node to ask, or a node does not know the users yet.</summary>
    Unchecked,
}

/// <summary>Why <see cref="HttpGuard"/> refuses a request. Each API words it in its own format.</summary>
internal sealed record Denial(DenialKind Kind, string Detail)
{
    public static Denial TooManyLogins { get; } = new(DenialKind.TooManyLogins, "too many failed logins: try again later");

    public static Denial ForeignOrigin { get; } =
        new(DenialKind.ForeignOrigin, "the origin of this request is not among cors_origins");
}
