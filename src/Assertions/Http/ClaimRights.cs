using Trefoil.Assertions.Engine;
using Trefoil.Assertions.Model;
using Trefoil.Assertions.Store;
using Trefoil.Http;
using Trefoil.Security;

namespace Trefoil.Assertions.Http;

/// <summary>Checks the right of a request's route for the subjects that it touches.</summary>
internal static class ClaimRights
{
    public static bool May(Exchange exchange, ReadOnlySpan<byte> subject) =>
        exchange.Identity.User.MayOnClaims(NodeLogins.RightsOf(exchange.Identity.Rule.Need), subject);

    /// <summary>The refusal, unless the user has the right on a subject, or on all below a prefix.</summary>
    public static Invalid? OnSubject(Exchange exchange, ReadOnlySpan<byte> subject) =>
        May(exchange, subject) ? null : Forbidden(exchange);

    /// <summary>A model tells of all claims of its prefix, so its routes also need the right to read them.</summary>
    public static Invalid? OnModel(Exchange exchange, ReadOnlySpan<byte> prefix) => OnSubject(exchange, prefix)
        ?? (exchange.Identity.User.MayOnClaims(Rights.Read, prefix) ? null : Forbidden(exchange, Need.ReadClaims));

    /// <summary>Checks a read of a subject, prefix or concept.</summary>
    /// <remarks>One that reaches beyond the user's prefixes is refused, not filtered: its cursor would name others.</remarks>
    public static Invalid? OnTarget(Exchange exchange, Route route) => route.About switch
    {
        About.Subjects => OnSubject(exchange, (exchange.Parameter("subject") ?? exchange.Parameter("prefix") ?? default).Span),
        About.Concepts when RequestTarget.DecodePath(exchange.Variable, out var path) is null => OnSubject(exchange, path.Span),
        _ => null,
    };

    /// <summary>Checks a request about a claim. One that the user may not read looks as if it did not exist.</summary>
    public static Invalid? OnClaim(Exchange exchange, AssertionId id, ConceptPath? subject)
    {
        if (subject is not { } known || May(exchange, known.Span))
        {
            return null;
        }

        var refusal = Forbidden(exchange);
        return exchange.Identity.User.MayOnClaims(Rights.Read, known.Span) ? refusal : AssertionEngine.Unknown(id);
    }

    /// <summary>The same, with the reader that the answer comes from.</summary>
    public static Invalid? OnClaim(Exchange exchange, AssertionId id, AssertionReader reader)
    {
        var refusal = May(exchange, []) ? null : OnClaim(exchange, id, reader.Claim(id)?.Subject);
        if (refusal is null && exchange.Identity.Rule.Need == Need.AdminClaims)
        {
            exchange.Identity.AuditAdmin(id.ToString());
        }

        return refusal;
    }

    /// <summary>Shared caches may keep an answer only while everybody may read everything.</summary>
    public static string CacheScope(Exchange exchange) =>
        exchange.Identity.Access.Anonymous.User?.MayOnClaims(Rights.Read, []) == true ? "public" : "private";

    public static Invalid Forbidden(Exchange exchange, Need? need = null)
    {
        var right = NodeLogins.NameOf(need ?? exchange.Identity.Rule.Need);
        exchange.Identity.AuditRefusal($"needs {right} on the subject");
        return new(ProblemCodes.Forbidden, "", $"user '{exchange.Identity.User.Name}' lacks the right {right} on this "
            + "subject or prefix; name one within the user's prefixes");
    }
}
